using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages.Client;

[Trait("Category", "Gate")]
public sealed class CertificateReminderTests
{
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly FakeLogger _log = new();

    [Fact]
    public void Warns_once_a_day_from_30_days_before_expiry_until_it_is_disposed()
    {
        using (new CertificateReminder(_clock.GetUtcNow().AddDays(40), _log, _clock))
        {
            Pass(hours: (10 * 24) - 1);
            Assert.Equal(0, _log.Collector.Count);
            Pass(hours: 3 * 24);
        }

        Pass(hours: 24);
        Assert.Equal(3, _log.Collector.Count);
        Assert.Equal(LogLevel.Warning, _log.LatestRecord.Level);
        Assert.Matches("2030-02-10.*2030-03-12", _log.LatestRecord.Message);
    }

    [Fact]
    public async Task A_sender_that_starts_with_an_expiring_certificate_warns_immediately()
    {
        using var folder = new TempFolder();
        using var authority = ShortKeys.Open(folder.Path);
        using var ca = X509CertificateLoader.LoadPkcs12FromFile(Path.Combine(folder.Path, "authority.pfx"), null);
        using var key = RSA.Create(2048);
        var now = DateTimeOffset.UtcNow;
        using var issued = new CertificateRequest("CN=sender", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .Create(ca, now.AddMinutes(-1), now.AddDays(29), [1]);
        using var withKey = issued.CopyWithPrivateKey(key);
        var file = Path.Combine(folder.Path, "sender.pfx");
        await File.WriteAllBytesAsync(file, withKey.Export(X509ContentType.Pkcs12));
        var options = new LessonEventSenderOptions
        {
            Tls = new SenderTlsOptions { CertificatePath = file, AuthorityPath = authority.CertificatePath },
        };

        await SenderSystem.Create(options, _log).Terminate();

        var warning = Assert.Single(_log.Collector.GetSnapshot());
        Assert.Contains($"{now.AddDays(29):yyyy-MM-dd}", warning.Message, StringComparison.Ordinal);
    }

    private void Pass(int hours)
    {
        for (var i = 0; i < hours; i++)
        {
            _clock.Advance(TimeSpan.FromHours(1));
        }
    }
}

using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Fuzz.Surfaces;

/// <summary>An uploaded certificate file, which is then saved as a trusted CA and as a client certificate.</summary>
internal sealed class CertificateSurface : Surface
{
    /// <summary>Opens the encrypted files in the corpus.</summary>
    private const string Password = "fuzz";

    /// <summary>A time at which the certificates in the corpus are valid.</summary>
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Key derivation is slow on purpose.</summary>
    protected override TimeSpan CpuLimit => TimeSpan.FromSeconds(5);

    public override void Try(byte[] input)
    {
        CertificateFile file;
        try
        {
            file = CertificateFile.Read(input, Password);
        }
        catch (FormatException e)
        {
            Promise(e.Message.Length < 1_000 && !e.Message.Any(char.IsControl), "An error is one short line.");
            return;
        }

        var pem = file.Certificates + file.Key?.Value;
        Save(SettingsChange.None with { TrustedCa = pem });
        Save(SettingsChange.None with { ClientCertificate = pem });
    }

    private static void Save(SettingsChange change)
    {
        if (TlsSettingsRules.Normalize(change, TlsSettings.None, Now).Value is not { } stored)
        {
            return;
        }

        var shown = stored.TrustedCa.Value ?? stored.ClientCertificate.Value!;
        Promise(!shown.Contains("PRIVATE KEY", StringComparison.Ordinal), "A readable setting contains no private key.");
        Promise(CertificateView.OfEach(shown) is [_, ..], "A stored certificate can be shown.");
        _ = TlsSettingsRules.MissingRootWarnings(stored.TrustedCa.Value);
    }
}

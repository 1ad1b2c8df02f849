using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Security.Encryption;
using Webhook.Harness.Databases;
using Webhook.Persistence;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Tests.Crash;

/// <summary>A file system in an image file. A copy of the image lacks whatever was not synced, as the disk does after a power failure.</summary>
public sealed class PowerFailureTests : IAsyncLifetime, IDisposable
{
    private readonly TempFolder _folder = new();

    private string Image => Path.Combine(_folder.Path, "image");

    private string Disk => Path.Combine(_folder.Path, "disk");

    public async Task InitializeAsync()
    {
        Linux.Require("a loop mount");
        Directory.CreateDirectory(Disk);
        await ToolRun.OfAsync("mkfs.ext4", "-q", Image, "16M");
        await ToolRun.OfAsync("mount", "-o", "loop,commit=600", Image, Disk);
    }

    public Task DisposeAsync() => ToolRun.OfAsync("umount", "--lazy", Disk);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_secret_can_be_decrypted_after_a_power_failure_right_after_its_key_was_created()
    {
        var clear = new Secret("Bearer of-this-test");
        var encrypted = OpenVault().Encrypt(clear);
        await CutPowerAsync();
        Assert.Equal(clear, OpenVault().Decrypt(encrypted));
    }

    [Fact]
    public async Task Certificates_survive_a_power_failure_right_after_they_were_issued()
    {
        var folder = Path.Combine(Disk, "certificates");
        using var authority = ShortKeys.Open(folder, "trial");
        authority.Issue("secrets");
        var files = Directory.GetFiles(folder).ToDictionary(path => path, File.ReadAllBytes);
        await CutPowerAsync();
        Assert.Equal(3, files.Count);
        Assert.All(files, file => Assert.Equal(file.Value, File.ReadAllBytes(file.Key)));
    }

    [Fact]
    public async Task A_new_folder_survives_a_power_failure()
    {
        var folder = DurableFiles.CreateFolder(Path.Combine(Disk, "webhook", "data")).FullName;
        await CutPowerAsync();
        Assert.True(Directory.Exists(folder));
    }

    [Fact]
    public async Task A_process_that_starts_during_a_write_inherits_nothing_on_the_disk()
    {
        using var finished = new CancellationTokenSource();
        var writing = Task.Run(() =>
        {
            while (!finished.IsCancellationRequested)
            {
                DurableFiles.Write(Path.Combine(Disk, "file"), "content"u8);
            }
        });
        var listings = new List<string>();
        for (var i = 0; i < 50; i++)
        {
            listings.Add(await ToolRun.OfAsync("ls", "-l", "/proc/self/fd"));
        }

        await finished.CancelAsync();
        await writing;
        Assert.All(listings, listing => Assert.DoesNotContain(Disk, listing, StringComparison.Ordinal));
    }

    private SecretVault OpenVault() => new(
        () => new KeyRing(new SecretsOptions(), Path.Combine(Disk, "data"), _folder.OpenDatabase()).Load(NullLoggerFactory.Instance), TimeProvider.System);

    private async Task CutPowerAsync()
    {
        File.Copy(Image, $"{Image}.cut");
        await ToolRun.OfAsync("umount", Disk);
        await ToolRun.OfAsync("mount", "-o", "loop", $"{Image}.cut", Disk);
    }
}

using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class ProcessIdentityTests
{
    private readonly ProcessIdentity _process = ProcessIdentity.ListeningOn("127.0.0.1", 4053);

    [Fact]
    public void A_process_replaces_the_one_that_had_its_port_on_this_machine()
    {
        Linux.Require("/proc");
        Assert.True(_process.Replaces(ProcessIdentity.ListeningOn("127.0.0.1", 4053).Text));
        Assert.False(_process.Replaces(_process.Text));
    }

    [Fact]
    public void Process_does_not_replace_one_on_another_port_or_address()
    {
        Assert.False(_process.Replaces(ProcessIdentity.ListeningOn("127.0.0.1", 14053).Text));
        Assert.False(_process.Replaces(ProcessIdentity.ListeningOn("127.0.0.2", 4053).Text));
        Assert.False(_process.Replaces(other: null));
    }

    [Fact]
    public void Process_does_not_replace_one_on_another_machine_or_in_another_container()
    {
        Linux.Require("/proc");
        var other = ProcessIdentity.ListeningOn("127.0.0.1", 4053).Text;
        var bootId = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

        Assert.False(_process.Replaces(other.Replace(bootId, $"{Guid.NewGuid()}", StringComparison.Ordinal)));
        Assert.False(_process.Replaces(other.Replace("net:[", "net:[1", StringComparison.Ordinal)));
    }
}

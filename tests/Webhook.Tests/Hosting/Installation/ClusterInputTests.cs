using Webhook.Cli;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

public sealed class ClusterInputTests
{
    [Fact]
    public void This_machine_is_the_first_seed_node() => Assert.Equal(
        ["akka.ssl.tcp://webhook@b:4053", "akka.ssl.tcp://webhook@a:4053"], ClusterInput.ToSeedNodes("b", ["a", "b", "a"]));

    [Theory]
    [InlineData("node-2 node-3", "not in the list")]
    [InlineData("node-1.example.com", "not in the list")]
    [InlineData("node-1,node-2", "spaces")]
    [InlineData("node-1 10.1.0.2", "name 2")]
    [InlineData("node-1 node-2:4053", "name 2")]
    [InlineData("node-1 Host=db;Password=hunter2", "standard input")]
    public void Wrong_names_are_rejected(string names, string word) =>
        AssertRejected(() => ClusterInput.ToSeedNodes("node-1", names.Split(' ')), word);

    [Theory]
    [InlineData("host=db;Database=webhook", DatabaseProvider.PostgreSql)]
    [InlineData(" 'Host=db;Database=webhook'\r", DatabaseProvider.PostgreSql)]
    [InlineData("Server=db;Database=webhook", DatabaseProvider.MySql)]
    public void Connection_string_selects_the_provider(string input, string provider) =>
        Assert.Equal(provider, ClusterInput.ToPersistence(input).Provider);

    [Theory]
    [InlineData("", "missing")]
    [InlineData("hunter2", "malformed")]
    [InlineData("Data Source=webhook.db", "Host=")]
    [InlineData("host=db password=hunter2", "semicolons")]
    [InlineData("Host=db;Port=hunter2", "malformed")]
    [InlineData("postgres://webhook:hunter2@db/webhook", "URL")]
    public void Wrong_connection_string_is_rejected(string input, string word) =>
        AssertRejected(() => ClusterInput.ToPersistence(input), word);

    private static void AssertRejected(Func<object> parse, string word)
    {
        var error = Assert.Throws<InvalidSettingsException>(parse).Message;
        Assert.Contains(word, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal);
    }
}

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
    [InlineData("Host=db;Port=hunter2", "value of \"port\"")]
    [InlineData("Server=db;Database=webhook;Port=99999999999", "value of \"port\"")]
    [InlineData("Host=db;Password=hunter2;SSL Mode=verify-full", "value of \"ssl mode\"")]
    [InlineData("Host=db;Password=hunter2;SSL Mode=VerifyFull;sslrootcert=a.pem", "keyword \"sslrootcert\"")]
    [InlineData("Server=db;Pasword=hunter2", "keyword \"pasword\"")]
    [InlineData("Server=db;Root Certificate=a.pem", "Host= instead of Server=")]
    [InlineData("postgres://webhook:hunter2@db/webhook", "URL")]
    public void Wrong_connection_string_is_rejected(string input, string word) =>
        AssertRejected(() => ClusterInput.ToPersistence(input), word);

    [Theory]
    [InlineData("Host=db;Password=my;hunter=two")]
    [InlineData("Host=db;Password=;hunter=two")]
    [InlineData("Host=db;Password=my;hunter;Database=webhook")]
    [InlineData("Host=db;Password hunter;Database=webhook")]
    [InlineData("Server=db;Pwd=my; hunter=two")]
    public void Part_of_a_password_is_never_named_as_a_keyword(string input) =>
        AssertRejected(() => ClusterInput.ToPersistence(input), "malformed");

    private static void AssertRejected(Func<object> parse, string word)
    {
        var error = Assert.Throws<InvalidSettingsException>(parse).Message;
        Assert.Contains(word, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", error, StringComparison.Ordinal);
    }
}

using Microsoft.Extensions.Configuration;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

public sealed class ServingRulesTests : IDisposable
{
    private const string Key = "ApiKeys:0:Name=a ApiKeys:0:Role=operator ApiKeys:0:Key=a-key-of-these-tests";
    private const string SingleSignOn = $"{Key} SignIn:Authority=https://login.example.com SignIn:ClientId=webhook";
    private const string PostgreSql = "Persistence:Provider=PostgreSQL.15 Persistence:ConnectionString=Database=webhook;Host=";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("Remoting:HostName=0.0.0.0 Remoting:PublicHostName=node-1", "AllowPlaintext", "Remoting:AllowPlaintext=true")]
    [InlineData("Remoting:HostName=:: Remoting:PublicHostName=localhost", "AllowPlaintext", "Remoting:AllowPlaintext=true")]
    [InlineData("Remoting:HostName=node-1", "AllowPlaintext", "Remoting:AllowPlaintext=true")]
    [InlineData($"{PostgreSql}db", "AllowUnencryptedKeys", "Secrets:AllowUnencryptedKeys=true")]
    [InlineData($"{PostgreSql}localhost,db", "AllowUnencryptedKeys", "Secrets:AllowUnencryptedKeys=true")]
    [InlineData(SingleSignOn, "OperatorRole", "SignIn:OperatorRole=admins")]
    [InlineData(SingleSignOn, "HelpdeskRole", "SignIn:HelpdeskRole=first-line")]
    [InlineData(SingleSignOn, "SupportRole", "SignIn:SupportRole=agents")]
    [InlineData("Http:PublicUrl=https://webhooks.example.com/hooks", "ApiKeys", Key)]
    public void Refusal_names_a_way_out_that_works(string settings, string word, string wayOut)
    {
        var refusal = Assert.Throws<InvalidSettingsException>(() => ServingRules.Require(Read(settings)));

        Assert.Contains(word, refusal.Message, StringComparison.Ordinal);
        ServingRules.Require(Read($"{settings} {wayOut}"));
    }

    [Theory]
    [InlineData("Remoting:Port=4053")]
    [InlineData("Remoting:HostName=127.0.0.2 Remoting:PublicHostName=node-1")]
    [InlineData("Remoting:HostName=::1")]
    [InlineData($"{PostgreSql}localhost")]
    [InlineData($"{PostgreSql}/var/run/postgresql")]
    [InlineData("Http:PublicUrl=http://localhost:8080")]
    [InlineData("Http:PublicUrl=http://[::1]:8080")]
    public void Local_node_needs_no_setup(string settings) => ServingRules.Require(Read(settings));

    [Fact]
    public void Certificates_need_no_opt_outs()
    {
        var options = Read($"Remoting:HostName=node-1 {PostgreSql}db");
        options.Remoting.Tls.CertificatePath = "node.pfx";
        options.Secrets.CertificatePath = "secrets.pfx";

        ServingRules.Require(options);
    }

    [Fact]
    public void Single_sign_on_has_no_default_role_names()
    {
        var options = Read($"{SingleSignOn} SignIn:HelpdeskRole=first-line").SignIn;

        Assert.Equal((null, null), (options.OperatorRole, options.SupportRole));
    }

    [Fact]
    public async Task Node_is_refused_but_a_database_command_is_not()
    {
        string[] args =
        [
            $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}",
            .. ToArguments("Remoting:HostName=10.1.0.11 Http:PublicUrl=https://webhooks.example.com"),
        ];

        var refusal = Assert.Throws<InvalidSettingsException>(() => Node.Create(args, static _ => { }, isOwnProcess: true));
        var (code, _, error) = await CommandRunner.RunAsync(["database", "migrate", .. args]);

        Assert.Matches("(?s)AllowPlaintext.*PublicUrl", refusal.Message);
        Assert.True(code == 0, error);
    }

    private static string[] ToArguments(string settings) => [.. settings.Split(' ').Select(setting => $"--Webhook:{setting}")];

    private static WebhookOptions Read(string settings)
    {
        var (options, errors, _) = OptionsReader.Read(new ConfigurationBuilder().AddCommandLine(ToArguments(settings)).Build());
        Assert.Empty(errors);
        return options!;
    }
}

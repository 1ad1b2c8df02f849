namespace Webhook.Tests.Documentation;

/// <summary>Runs the samples for Akka.NET services, changing only the node's address and the subscription id.</summary>
public sealed class AkkaSampleTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Usings = "global using System; global using System.Threading.Tasks;";

    [Theory]
    [InlineData("PipeTo", "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2")]
    [InlineData("ActorSelection", "attempt-5e07b8a3c1f94d62a7e0b94d13c6f2a8")]
    public async Task The_sample_gets_its_receipt_and_its_event_is_delivered(string name, string eventId)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync($"akka-{name}", endpoint.Url);
        var source = Sample(name)
            .Replace("127.0.0.1:4053", new Uri(shared.Node.Address).Authority, StringComparison.Ordinal)
            .Replace("customer-1", $"akka-{name}", StringComparison.Ordinal);
        var program = Compiler.Compile(Usings, source).EntryPoint!;
        // The entry point blocks until the receipt has arrived.
        await Task.Run(() => program.Invoke(null, [Array.Empty<string>()])).WaitAsync(TimeSpan.FromMinutes(2));
        await endpoint.CountAsync(1);
        Assert.Equal(eventId, endpoint.All[0].WebhookId);
    }

    [Fact]
    public async Task The_ActorSelection_sample_rejects_an_event_that_remoting_would_drop()
    {
        var source = Sample("ActorSelection")
            .Replace("127.0.0.1:4053", new Uri(shared.Node.Address).Authority, StringComparison.Ordinal)
            .Replace("\"Sample Sampleson\"", "new string('x', 500_000)", StringComparison.Ordinal)
            .Replace("Console.WriteLine(", "Xunit.Assert.True(", StringComparison.Ordinal)
            .Replace("\"]));", "\"]) is Rejected { Reason: RejectReason.TooLarge });", StringComparison.Ordinal);
        Assert.Contains("TooLarge", source, StringComparison.Ordinal);
        var program = Compiler.Compile(Usings, source).EntryPoint!;
        await Task.Run(() => program.Invoke(null, [Array.Empty<string>()])).WaitAsync(TimeSpan.FromMinutes(2));
    }

    [Fact]
    public void The_snippets_are_excerpts_of_the_samples()
    {
        var section = Repository.Read("docs", "sender.md").Split("\n## Send from Akka.NET\n")[1];
        var snippets = GuideText.CodeIn(section, "csharp");
        Assert.NotEmpty(snippets);
        Assert.All(snippets, snippet => Assert.Contains(snippet, Sample("PipeTo") + Sample("ActorSelection"), StringComparison.Ordinal));
    }

    private static string Sample(string name) => Repository.Read("docs", "samples", "akka", $"{name}.cs");
}

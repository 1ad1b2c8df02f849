using System.Text.Json;
using Webhook.Harness.Databases;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>A service that can only make HTTPS requests through a forward proxy, to a node behind nginx.</summary>
public sealed class OutboundOnlyTests(KeyedNode keyed) : IClassFixture<KeyedNode>
{
    private const string RuntimeConfig = """
        { "runtimeOptions": { "framework": { "name": "Microsoft.AspNetCore.App", "version": "11.0.0" }, "configProperties": { "System.Globalization.Invariant": true } } }
        """;

    [Fact]
    public async Task Sender_needs_only_the_URL_and_a_key_and_never_loads_Akka()
    {
        var node = keyed.Node;
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        using var authority = new EndpointAuthority();
        using var certificate = authority.Issue();
        await using var nginx = await ProxyServer.StartReverseAsync(
            Repository.Read("docs", "samples", "ops", "nginx.conf"), certificate,
            ProxyServer.SampleUpstreams($"server {node.Http.BaseAddress!.Authority};"));
        await using var proxy = await ProxyServer.StartForwardAsync("service hush");

        // The folder has no library but Webhook.Messages.
        using var folder = new TempFolder();
        var program = Path.Combine(folder.Path, "Compiled.dll");
        await File.WriteAllBytesAsync(program, Compiler.Emit($$"""
            using System;
            using System.Threading;
            using Webhook.Messages;
            await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { Url = "https://127.0.0.1:{{nginx.Port}}", ApiKey = args[0], DisposeTimeout = TimeSpan.Zero });
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            try
            {
                await sender.ReadCheckpointAsync("lessons", timeout.Token);
                var lesson = new LessonCompleted("customer-1", "event-1", new User("1", "", ""), new Lesson("1", "A Sample Lesson"), DateTimeOffset.UtcNow);
                Console.Write((await sender.SendAsync(lesson, timeout.Token)).GetType().Name);
            }
            catch (CheckpointException e)
            {
                Console.Write(e.Message);
            }
            """));
        await File.WriteAllTextAsync(Path.ChangeExtension(program, "runtimeconfig.json"), RuntimeConfig);
        File.Copy(typeof(Receipt).Assembly.Location, Path.Combine(folder.Path, "Webhook.Messages.dll"));
        var trusted = Path.Combine(folder.Path, "ca.pem");
        await File.WriteAllTextAsync(trusted, authority.Pem);

        Assert.Contains("certificate", await RunAsync(KeyedNode.SenderKey, "hush", trust: "/dev/null"), StringComparison.Ordinal);
        Assert.Matches("HTTP 401.*ApiKey", await RunAsync("another-key-of-these-tests", "hush", trusted));
        var wrongPassword = await RunAsync(KeyedNode.SenderKey, "secret", trusted);
        Assert.Contains("the proxy returned HTTP 40", wrongPassword, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", wrongPassword, StringComparison.Ordinal);
        Assert.Equal("Accepted", await RunAsync(KeyedNode.SenderKey, "hush", trusted));
        await endpoint.CountAsync(1);
        Assert.Equal("A Sample Lesson", JsonSerializer.Deserialize<JsonElement>(endpoint.All[0].Body).GetProperty("lesson").GetProperty("title").GetString());

        async Task<string> RunAsync(string key, string password, string trust)
        {
            var output = "";
            await Eventually.TrueAsync(
                async () => !(output = await ToolRun.OfAsync(
                    "env", "-u", "no_proxy", "-u", "NO_PROXY", "-u", "https_proxy", $"HTTPS_PROXY=http://service:{password}@127.0.0.1:{proxy.Port}",
                    $"SSL_CERT_FILE={trust}", $"SSL_CERT_DIR={folder.Path}/none", "dotnet", program, key)).Contains("timed out", StringComparison.Ordinal),
                "the service gets a response",
                seconds: 180);
            return output;
        }
    }
}

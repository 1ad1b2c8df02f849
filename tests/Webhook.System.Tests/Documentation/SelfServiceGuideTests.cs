using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Webhook.Cli;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the guide's sample with only an application key.</summary>
public sealed class SelfServiceGuideTests(ApplicationNode fixture) : IClassFixture<ApplicationNode>, IAsyncLifetime, IDisposable
{
    private static readonly Page Guide = Manual.Pages.Single(page => page.Name == Path.Combine("docs", "self-service.md"));
    private static readonly string Sample = Repository.Read("docs", "samples", "self-service", "settings.mjs");

    private readonly ApiNode _node = fixture.Node;
    private readonly TempFolder _folder = new();
    private readonly List<HttpClient> _browsers = [];
    private ScriptedEndpoint _endpoint = null!;
    private Process _process = null!;

    private HttpClient Acme => _browsers[0];

    private HttpClient Globex => _browsers[1];

    private string Database => $"sqlite:{Path.Combine(_folder.Path, "platform.db")}";

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        _process = await StartAsync(Sample);
        while (_browsers.Count < 2)
        {
            var line = await _process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1));
            var link = new Uri(line!.Split(' ')[1]);
            var browser = new HttpClient(new HttpClientHandler { AllowAutoRedirect = false }) { BaseAddress = link };
            _browsers.Add(browser);
            (await browser.GetAsync(link)).Dispose();
        }
    }

    public async Task DisposeAsync()
    {
        _browsers.ForEach(browser => browser.Dispose());
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        await _endpoint.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_customer_adds_pauses_opens_and_deletes_endpoints_and_each_gets_the_lesson()
    {
        Assert.Contains(Guide.CodeIn("sql").Single(), Sample, StringComparison.Ordinal);
        using var relay = new RelayProcess(
            Database, new NodeSetup { HttpPort = _node.Http.BaseAddress!.Port }, KeyedNode.SenderKey, listens: false);
        var (live, paused) = (await AddAsync(Acme, "<b>HR</b>", "live"), await AddAsync(Acme, "Test", "paused"));
        var other = await AddAsync(Globex, "Warehouse", "other");
        Assert.DoesNotMatch("<b>|Warehouse|whsec_", await Acme.GetStringAsync("/"));
        await relay.UntilLoggedAsync("Relay is ready");

        await SubmitAsync(Acme, "pause", paused);
        await SubmitAsync(Acme, "lesson");
        await _node.AwaitAsync(live, view => view.GetProperty("delivered").GetInt32() == 1, "the live endpoint has the lesson");
        await _node.AwaitAsync(paused, view => view.GetProperty("undelivered").GetInt32() == 1, "the lesson is queued");
        Assert.Single(_endpoint.All);
        await SubmitAsync(Acme, "resume", paused);
        await _endpoint.CountAsync(2);
        Assert.Single(_endpoint.All.DistinctBy(post => post.WebhookId));
        Assert.Equal(0, (await _node.GetAsync($"/v1/subscriptions/{other}")).GetProperty("delivered").GetInt32());

        using var portal = new ScriptlessBrowser(_node);
        var link = await SubmitAsync(Acme, "open", live);
        using var opened = await portal.SubmitAsync("/link", "/link", ("token", link.Split('#')[1]));
        Assert.Equal($"/subscriptions/{live}", opened.Headers.Location!.OriginalString);

        await SubmitAsync(Acme, "delete", live);
        Assert.Equal("Cancelled", await PhaseOfAsync(live));
        Assert.DoesNotContain(live, await Acme.GetStringAsync("/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_id_or_a_form_from_elsewhere_changes_nothing_and_a_wrong_URL_is_explained()
    {
        var id = await AddAsync(Acme, "HR", "own");
        foreach (var action in new[] { "pause", "open", "delete" })
        {
            Assert.Equal("/", await SubmitAsync(Globex, action, id));
            Assert.Contains("does not exist", await Globex.GetStringAsync("/"), StringComparison.Ordinal);
        }

        using var forged = new FormUrlEncodedContent([new("action", "delete"), new("id", id)]);
        using var response = await Acme.PostAsync("/", forged);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        await SubmitAsync(Acme, "add", url: "ftp://example.com/");
        Assert.Contains("ftp scheme", await Acme.GetStringAsync("/"), StringComparison.Ordinal);

        await _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", """{"customer":"globex"}""");
        Assert.Equal("/", await SubmitAsync(Acme, "open", id));
        await SubmitAsync(Acme, "delete", id);
        Assert.Equal("Idle", await PhaseOfAsync(id));
    }

    [Fact]
    public async Task The_scheduled_job_deletes_only_an_endpoint_that_returns_410_and_is_not_paused()
    {
        await using var gone = await ScriptedEndpoint.StartAsync(_ => 410);
        string[] ids =
        [
            await AddAsync(Acme, "HR", "kept"), await AddAsync(Acme, "Zapier", "gone", gone),
            await AddAsync(Acme, "Warehouse", "moving", gone),
        ];
        foreach (var id in ids)
        {
            await _node.SendAsync(id, "event-1");
            var path = $"/v1/subscriptions/{id}/attempts";
            await Eventually.TrueAsync(
                async () => (await _node.GetAsync(path)).GetProperty("attempts").GetArrayLength() > 0,
                "there was an attempt");
        }

        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{ids[2]}/customer-pause");
        var job = Guide.CodeIn("js").Single();
        using var run = await StartAsync(
            $"{Sample} const customer = 'acme'; for (const id of listIds(customer)) {{ {job} }} process.exit();");
        await run.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("Idle Cancelled Paused", string.Join(' ', await Task.WhenAll(ids.Select(PhaseOfAsync))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("hr test")]
    public async Task AddAsync_adds_a_row_for_each_subscription(string ids)
    {
        var database = new ServiceDatabase(OutboxConnection.Parse(Database).Create);
        var outbox = new LessonOutbox(database.Connect);
        await outbox.CreateTableAsync();
        await using var connection = database.Connect();
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        var subscriptionIds = ids.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var lesson = new LessonCompleted("acme", "event-1", new("1", "Ann", ""), new("1", "T"), DateTimeOffset.UtcNow);

        await outbox.AddAsync(subscriptionIds.Select(id => lesson with { SubscriptionId = id }), transaction);
        await transaction.CommitAsync();

        Assert.Equal(subscriptionIds, await database.ReadAsync("SELECT subscription_id FROM lesson_outbox ORDER BY id"));
        var source = Repository.Read("tests", "Webhook.System.Tests", "Documentation", $"{nameof(SelfServiceGuideTests)}.cs");
        Assert.Contains(Guide.CodeIn("csharp").Single().Split('\n')[1], source, StringComparison.Ordinal);
    }

    /// <summary>Returns where the response redirects to.</summary>
    private static async Task<string> SubmitAsync(
        HttpClient browser, string action, string id = "", string name = "", string url = "")
    {
        var csrf = Regex.Match(await browser.GetStringAsync("/"), "name=\"csrf\" value=\"(.*?)\"").Groups[1].Value;
        using var form = new FormUrlEncodedContent(
            [new("csrf", csrf), new("action", action), new("id", id), new("name", name), new("url", url)]);
        using var response = await browser.PostAsync("/", form);
        Assert.Equal(HttpStatusCode.SeeOther, response.StatusCode);
        return response.Headers.Location!.OriginalString;
    }

    private async Task<string> AddAsync(HttpClient browser, string name, string path, ScriptedEndpoint? endpoint = null)
    {
        await SubmitAsync(browser, "add", name: name, url: (endpoint ?? _endpoint).UrlOf(path));
        var page = await browser.GetStringAsync("/");
        Assert.Contains("whsec_", page, StringComparison.Ordinal);
        return Regex.Matches(page, "name=\"id\" value=\"(.*?)\"")[^1].Groups[1].Value;
    }

    private async Task<string?> PhaseOfAsync(string id) =>
        (await _node.GetAsync($"/v1/subscriptions/{id}")).GetProperty("phase").GetString();

    private async Task<Process> StartAsync(string program)
    {
        var file = Path.Combine(_folder.Path, $"{Guid.NewGuid():N}.mjs");
        await File.WriteAllTextAsync(file, program);
        return Process.Start(new ProcessStartInfo("node", [file])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
            Environment =
            {
                ["WEBHOOK_URL"] = _node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority),
                ["WEBHOOK_KEY"] = ApplicationNode.Key,
                ["PORT"] = $"{Ports.Free()}",
            },
        })!;
    }
}

using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using LinqToDB.Data;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Released;

/// <summary>Follows "Roll back" in <c>docs/upgrading.md</c>, from this build to the latest release.</summary>
public sealed class RollbackTests
{
    private const string Token = "Bearer their-token";

    private static readonly ReleasedState Previous = ReleasedState.Previous;
    private static readonly string[] Busy = ["busy-1", "busy-2", "busy-3", "busy-4"];
    private static readonly string[] Resting = ["paused", "cancelled", "failing", "refusing", "transformed", "oauth"];

    [Theory]
    [InlineData(DatabaseProvider.Sqlite, 1)]
    [Trait("Category", "Gate")]
    public async Task Previous_release_takes_over_the_database_under_traffic_and_loses_nothing(string provider, int count)
    {
        var released = await ReleasedNode.GetProgramAsync();
        using var folder = new TempFolder();
        var database = await EmptyDatabase.CreateAsync(provider, folder);
        await using var endpoint = await ScriptedEndpoint.StartAsync(post => post.Subscription switch { "failing" => 500, "refusing" => 422, _ => 200 });
        // The long interval keeps retries from changing the states that are compared.
        var setups = Enumerable.Range(0, count)
            .Select(_ => new NodeSetup { Database = database, Settings = ["--Webhook:Delivery:Interval=01:00:00"] })
            .ToList();
        var contactPoints = setups.ConvertAll(setup => setup.ContactPoint);
        setups = setups.ConvertAll(setup => count == 1 ? setup : setup with { SeedNodes = contactPoints });
        var current = setups.ConvertAll(setup => new LocalNode(setup));
        var old = setups.ConvertAll(setup => new NodeProcess(setup with { Program = released }));
        try
        {
            await Task.WhenAll(current.Select(node => node.StartAsync()));
            await using var service = await BusyService.StartAsync(contactPoints);
            await UseStoredFeaturesAsync(current[0], endpoint);
            service.StartLessons(Busy);
            await DeliveredAsync();
            var states = await ReadStatesAsync(current[0]);

            await ExpireKeysAsync(database, folder);
            await VerifyWithBothVersionsAsync(released, database, folder);
            for (var i = 0; i < count; i++)
            {
                await current[i].StopAsync();
                await old[i].StartAsync();
                await DeliveredAsync();
            }

            Assert.Equal(states, await ReadStatesAsync(old[0]));
            foreach (var path in Resting.Select(id => $"subscriptions/{id}/attempts").Concat(["subscriptions", "subscriptions/cancelled/rejections", "audit"]))
            {
                await old[0].Api.GetStringAsync(new Uri($"/v1/{path}", UriKind.Relative));
            }

            await old[0].CommandAsync("paused", "resume");
            await Eventually.TrueAsync(() => endpoint.Has("paused", "event-1"), "the old version delivers what the new one accepted");
            var headers = endpoint.All.First(post => post.Subscription == "paused").Headers;
            Assert.Equal((Token, "their-key"), (headers["Authorization"], headers["X-Api-Key"]));
            Assert.True(headers.ContainsKey("webhook-signature"));

            for (var i = 0; i < count; i++)
            {
                old[i].Terminate();
                await old[i].ExitedAsync();
                await current[i].StartAsync();
            }

            await service.StopLessonsAsync();
            await Eventually.TrueAsync(AllArrived(), () => $"every lesson arrives after the next upgrade; {Output()}", seconds: 90);
            Assert.Empty((await Verifier.RunAsync(database, provider == DatabaseProvider.Sqlite ? folder.Path : null)).Findings());

            async Task DeliveredAsync()
            {
                await service.MoreLessonsAsync();
                await Eventually.TrueAsync(AllArrived(), () => $"every lesson so far arrives; {Output()}", seconds: 90);
            }

            Func<bool> AllArrived()
            {
                var committed = Busy.SelectMany(id => service.EventsOf(id).Select(eventId => (id, eventId))).ToList();
                return () => committed.TrueForAll(e => endpoint.Has(e.id, e.eventId));
            }
        }
        finally
        {
            old.ForEach(node => node.Dispose());
            await Task.WhenAll(current.Select(node => node.DisposeAsync().AsTask()));
        }

        string Output() => string.Join("\n\n", current.Concat<INode>(old).Select(node => node.Output));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, 2)]
    public Task Previous_release_takes_over_a_cluster_too(string provider, int count) =>
        Previous_release_takes_over_the_database_under_traffic_and_loses_nothing(provider, count);

    [Fact]
    [Trait("Category", "Gate")]
    public void Rollback_steps_name_each_setting_that_the_previous_release_rejects()
    {
        var known = Previous.Lines("settings.txt").Select(line => WithoutIndex(line.Split('=')[0])).ToList();
        var documented = Regex.Matches(Repository.Read("docs", "settings.md"), @"(?m)^\| `(\w+(?::\w+)+)` \|").Select(row => row.Groups[1].Value).ToList();
        var steps = Repository.Read("docs", "upgrading.md").Split("\n## ").Single(section => section.StartsWith("Roll back", StringComparison.Ordinal));

        Assert.NotEmpty(documented);
        Assert.All(
            documented.Where(name => !known.Exists(old => $"{old}:".StartsWith($"{WithoutIndex(name)}:", StringComparison.Ordinal))),
            name => Assert.Contains($"`{name}`", steps, StringComparison.Ordinal));

        static string WithoutIndex(string name) => name.Replace(":0", "", StringComparison.Ordinal);
    }

    /// <summary>Backdates the encryption keys, as in any installation that is over 90 days old.</summary>
    private static async Task ExpireKeysAsync(NodeDatabase database, TempFolder folder)
    {
        const string date = @"Date>\d{4}-\d\d-\d\d";
        if (database.Provider != DatabaseProvider.Sqlite)
        {
            await Database.Open(database.Provider, database.ConnectionString).WriteAsync(connection =>
                connection.ExecuteAsync($"UPDATE webhook_keys SET xml = regexp_replace(xml, '{date}', 'Date>2020-01-01', 'g')"));
            return;
        }

        foreach (var key in Directory.GetFiles(Path.Combine(folder.Path, "keys")))
        {
            var expired = Regex.Replace(await File.ReadAllTextAsync(key), date, "Date>2020-01-01");
            DurableFiles.Write(key, Encoding.UTF8.GetBytes(expired));
        }
    }

    private static async Task VerifyWithBothVersionsAsync(string released, NodeDatabase database, TempFolder folder)
    {
        string[] verify = ["database", "verify", .. new NodeSetup { Database = database }.Arguments(folder.Path)];
        var (code, output, error) = await CommandRunner.RunAsync(verify);
        Assert.True(code == 0, output + error);

        (code, output, error) = await CommandRunner.RunProgramAsync("dotnet", folder.Path, [released, .. verify]);
        Assert.True(code == 0, output + error);
        Assert.Matches($@"Subscriptions +{Busy.Length + Resting.Length}\b", output);
    }

    private static async Task UseStoredFeaturesAsync(LocalNode node, ScriptedEndpoint endpoint)
    {
        foreach (var id in Busy.Concat(Resting))
        {
            await node.CreateSubscriptionAsync(id, endpoint.UrlOf(id), authorization: Token);
        }

        await PutAsync(
            "paused",
            new
            {
                callback_url = endpoint.UrlOf("paused"),
                headers = new Dictionary<string, string> { ["X-Api-Key"] = "their-key" },
                contact_email = "it@example.com"
            });
        // Works on the sample, and fails on an event without a score.
        await PutAsync("transformed", new { callback_url = endpoint.UrlOf("transformed"), transformation = "{score: abs(score_percent)}" });
        await PutAsync(
            "oauth",
            new
            {
                callback_url = endpoint.UrlOf("oauth"),
                oauth = new { token_url = endpoint.UrlOf("failing"), client_id = "id", client_secret = "value" }
            });
        await PostAsync(node, "subscriptions/paused/secret");
        await PostAsync(node, "subscriptions/paused/pause");
        await PostAsync(node, "subscriptions/cancelled/pause");
        await node.HandOverUntilAcceptedAsync("paused", "erased");
        (await node.Api.PostAsJsonAsync("/v1/erasures", new { id = "1" })).EnsureSuccessStatusCode().Dispose();
        Assert.Equal(0, (await node.ReadSubscriptionAsync("paused")).GetProperty("undelivered").GetInt32());
        foreach (var id in Resting)
        {
            await node.HandOverUntilAcceptedAsync(id, "event-1");
        }

        (await node.Api.DeleteAsync(new Uri("/v1/subscriptions/cancelled", UriKind.Relative))).EnsureSuccessStatusCode().Dispose();
        (await node.HandOverAsync("cancelled", "event-2")).Dispose();
        foreach (var id in Resting.Except(["paused", "cancelled"]))
        {
            await Eventually.TrueAsync(
                async () => (await node.ReadSubscriptionAsync(id)).GetProperty("phase").GetString() != "Delivering", $"{id} has recorded its failure");
        }

        async Task PutAsync(string id, object settings) =>
            (await node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode().Dispose();
    }

    private static async Task<string[]> ReadStatesAsync(INode node)
    {
        string[] fields = ["id", "callback_url", "authorization_set", "secret_set", "phase", "undelivered", "parked", "next_due_at"];
        return await Task.WhenAll(Resting.Select(async id => Describe(await node.ReadSubscriptionAsync(id))));

        string Describe(JsonElement view) => string.Join(' ', fields.Select(name => view.GetProperty(name)));
    }

    private static async Task PostAsync(LocalNode node, string path) =>
        (await node.Api.PostAsync(new Uri($"/v1/{path}", UriKind.Relative), null)).EnsureSuccessStatusCode().Dispose();
}

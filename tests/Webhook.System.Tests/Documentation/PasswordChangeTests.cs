using LinqToDB.Data;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Documentation;

/// <summary>Follows "Change the database password" in <c>docs/databases.md</c>, while lessons are being completed.</summary>
public sealed class PasswordChangeTests : IAsyncLifetime
{
    /// <summary>Replaces the manual's "webhook", which is also the name of the shared servers' administrator.</summary>
    private const string Name = "rotated";

    private static readonly string[] Customers = ["customer-1", "customer-2", "customer-3", "customer-4"];

    /// <summary>The section, without the indentation of its code blocks.</summary>
    private static readonly Page Steps = new(
        "databases.md",
        Repository.Read("docs", "databases.md").Split("\n## ")
            .Single(section => section.StartsWith("Change the database password", StringComparison.Ordinal))
            .Replace("\n   ", "\n", StringComparison.Ordinal));

    private readonly List<LocalNode> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, "ROLE")]
    [InlineData(DatabaseProvider.MySql, "USER")]
    public async Task Password_changes_without_downtime_and_new_tables_keep_their_owner(string provider, string account)
    {
        var server = await EmptyDatabase.CreateOnServerAsync(provider);
        await ExecuteAsync(server, CreationStatements(provider));
        await StartNodesAsync(LogIn(server, Name, "secret"));
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        foreach (var id in Customers)
        {
            await _nodes[0].CreateSubscriptionAsync(id, endpoint.UrlOf(id));
        }

        await using var service = await BusyService.StartAsync([.. _nodes.Select(node => node.ContactPoint)]);
        service.StartLessons(Customers);
        var temporary = LogIn(server, $"{Name}_temp", "temporary-secret");
        var changed = LogIn(server, Name, "new-secret");

        await ExecuteAsync(server, Statement($"CREATE {account}"));
        await RestartNodesAsync(temporary, UntilNewLessonsArriveAsync);
        await ExecuteAsync(temporary, "CREATE TABLE from_an_upgrade (id int)");
        await ExecuteAsync(server, Statement($"ALTER {account}"));
        await RestartNodesAsync(changed, UntilNewLessonsArriveAsync);
        await ExecuteAsync(server, Statement("DROP USER"));

        await UntilNewLessonsArriveAsync();
        await ExecuteAsync(changed, "DROP TABLE from_an_upgrade");

        async Task UntilNewLessonsArriveAsync()
        {
            await service.MoreLessonsAsync();
            var events = Customers.SelectMany(id => service.EventsOf(id).Select(eventId => (Customer: id, Id: eventId))).ToList();
            await Eventually.TrueAsync(
                () => events.TrueForAll(e => endpoint.Has(e.Customer, e.Id)),
                () => $"every lesson arrives; {string.Join('\n', _nodes.Select(node => node.Output))}");
        }
    }

    /// <summary>MySQL's first statement is left out, because it would change a global setting of the shared server.</summary>
    private static string CreationStatements(string provider) => provider == DatabaseProvider.PostgreSql
        ? OperatorShell.Block("production.md", "CREATE ROLE")
        : OperatorShell.Block("databases.md", "SET GLOBAL").Split('\n', 2)[1];

    private static string Statement(string start) =>
        Steps.CodeIn("sql").Concat(Steps.Names).Single(code => code.StartsWith(start, StringComparison.Ordinal));

    private static NodeDatabase LogIn(NodeDatabase server, string user, string password)
    {
        var settings = DatabaseEngine.Get(server.Provider).CreateConnectionStringBuilder();
        settings.ConnectionString = $"{server.ConnectionString};Database={Name};Username={user};Password={password}";
        return server with { ConnectionString = settings.ConnectionString };
    }

    /// <summary>Runs statements, one per line.</summary>
    private static async Task ExecuteAsync(NodeDatabase login, string statements)
    {
        await using var connection = Database.Open(login.Provider, login.ConnectionString).Connect();
        foreach (var statement in statements.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await connection.ExecuteAsync(statement.Replace("webhook", Name, StringComparison.Ordinal));
        }
    }

    private Task StartNodesAsync(NodeDatabase login)
    {
        NodeSetup[] setups = [new() { Database = login }, new() { Database = login }];
        string[] seeds = [.. setups.Select(setup => setup.ContactPoint)];
        _nodes.AddRange(setups.Select(setup => new LocalNode(setup with { SeedNodes = seeds })));
        return Task.WhenAll(_nodes.Select(node => node.StartAsync()));
    }

    /// <summary>Checks during each restart that the other node delivers alone.</summary>
    private async Task RestartNodesAsync(NodeDatabase login, Func<Task> untilNewLessonsArrive)
    {
        for (var i = 0; i < _nodes.Count; i++)
        {
            var old = _nodes[i];
            _nodes[i] = new LocalNode(old.Setup with { Database = login });
            await old.DisposeAsync();
            await untilNewLessonsArrive();
            await _nodes[i].StartAsync();
        }
    }
}

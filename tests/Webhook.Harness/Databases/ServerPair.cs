using Webhook.Harness.Nodes;

namespace Webhook.Harness.Databases;

/// <summary>A primary and, around a failover, its standby. Clients reach them through <see cref="DatabaseLinks"/>, primary first.</summary>
public sealed class ServerPair : IAsyncDisposable
{
    private readonly List<DatabaseLinks> _links = [];
    private IReplicatedServer _primary;
    private IReplicatedServer? _other;

    private ServerPair(IReplicatedServer primary) => _primary = primary;

    /// <summary>Reaches the current primary without a link.</summary>
    public NodeDatabase Direct => _primary.Database;

    /// <summary>Starts a PostgreSQL primary.</summary>
    public static async Task<ServerPair> StartPostgreSqlAsync() => new(await PostgresServer.StartNewAsync());

    /// <summary>Starts a MariaDB or MySQL primary.</summary>
    public static async Task<ServerPair> StartMySqlAsync() => new(await MySqlServer.StartPrimaryAsync());

    /// <summary>Creates the links for one more client.</summary>
    public DatabaseLinks AddLinks()
    {
        var links = new DatabaseLinks(Direct);
        links.Second.TargetPort = _other is null ? null : DatabaseLinks.PortOf(_other.Database);
        _links.Add(links);
        return links;
    }

    /// <summary>Starts a read-only standby behind the second links.</summary>
    public async Task StartStandbyAsync()
    {
        _other = await _primary.AddStandbyAsync();
        _links.ForEach(links => links.Second.TargetPort = DatabaseLinks.PortOf(_other.Database));
    }

    /// <summary>Makes the primary silent for all clients. Replication continues, so the standby loses nothing.</summary>
    public void SilencePrimary() => _links.ForEach(links => links.First.Silence());

    /// <summary>Promotes the standby once it has every commit. The first links stay silent.</summary>
    public async Task PromoteAsync()
    {
        var standby = _other ?? throw new InvalidOperationException("There is no standby; call StartStandbyAsync first.");
        await _primary.HandOverToAsync(standby);
        _other = _primary;
        _primary = standby;
    }

    /// <summary>Restores the initial state: the current primary is behind the first links, and no link is silent.</summary>
    public async Task ResetAsync()
    {
        foreach (var links in _links)
        {
            links.First.TargetPort = DatabaseLinks.PortOf(Direct);
            links.Second.TargetPort = null;
            links.First.Restart();
            links.Second.Restart();
        }

        await (_other?.DisposeAsync() ?? ValueTask.CompletedTask);
        _other = null;
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _links.ForEach(links => links.Dispose());
        await (_other?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _primary.DisposeAsync();
    }
}

/// <summary>What a <see cref="ServerPair"/> needs from its servers.</summary>
internal interface IReplicatedServer : IAsyncDisposable
{
    NodeDatabase Database { get; }

    Task<IReplicatedServer> AddStandbyAsync();

    /// <summary>Promotes <paramref name="standby"/> once it has every commit of this server.</summary>
    Task HandOverToAsync(IReplicatedServer standby);
}

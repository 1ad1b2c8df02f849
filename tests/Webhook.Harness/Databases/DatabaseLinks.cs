using System.Net;
using MySqlConnector;
using Npgsql;
using Webhook.Harness.Network;
using Webhook.Harness.Nodes;

namespace Webhook.Harness.Databases;

/// <summary>One client's links to a primary and its standby. They have the same port, because MySqlConnector takes only one.</summary>
public sealed class DatabaseLinks : IDisposable
{
    private const string FirstHost = "127.0.0.1";
    private const string SecondHost = "127.0.0.2";

    private readonly NodeDatabase _direct;

    /// <summary>Links to <paramref name="direct"/>. The second link leads nowhere until it gets a target.</summary>
    public DatabaseLinks(NodeDatabase direct)
    {
        ArgumentNullException.ThrowIfNull(direct);
        _direct = direct;
        var port = Ports.Free();
        First = new SilentLink(new IPEndPoint(IPAddress.Parse(FirstHost), port), PortOf(direct));
        Second = new SilentLink(new IPEndPoint(IPAddress.Parse(SecondHost), port), targetPort: null);
    }

    /// <summary>The link to the host that is listed first.</summary>
    public SilentLink First { get; }

    /// <summary>The link to the host that is listed second.</summary>
    public SilentLink Second { get; }

    /// <summary>The database with both hosts in its connection string.</summary>
    public NodeDatabase BothHosts => Through($"{FirstHost},{SecondHost}");

    /// <summary>The database with only the first host in its connection string.</summary>
    public NodeDatabase SingleHost => Through(FirstHost);

    /// <summary>Silences both links.</summary>
    public void Silence()
    {
        First.Silence();
        Second.Silence();
    }

    /// <inheritdoc />
    public void Dispose()
    {
        First.Dispose();
        Second.Dispose();
    }

    internal static int PortOf(NodeDatabase database) => IsMySql(database)
        ? (int)new MySqlConnectionStringBuilder(database.ConnectionString).Port
        : new NpgsqlConnectionStringBuilder(database.ConnectionString).Port;

    private static bool IsMySql(NodeDatabase database) => database.Provider == NodeDatabase.MySql("").Provider;

    /// <summary>Without TLS, so that <see cref="SilentLink.SilenceAtAsync"/> can read the statements.</summary>
    private NodeDatabase Through(string hosts) => _direct with
    {
        ConnectionString = IsMySql(_direct)
            ? $"{_direct.ConnectionString};Server={hosts};Port={First.Port};SSL Mode=None;Allow Public Key Retrieval=true"
            : $"{_direct.ConnectionString};Host={hosts};Port={First.Port};SSL Mode=Disable",
    };
}

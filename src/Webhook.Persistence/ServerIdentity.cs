namespace Webhook.Persistence;

/// <summary>Identifies one run of a database server. A failover or a restart changes it.</summary>
/// <param name="Name">The part that is exact.</param>
/// <param name="StartedAt">The start in Unix seconds if the server only reports its uptime; otherwise 0.</param>
public readonly record struct ServerIdentity(string Name, long StartedAt = 0)
{
    private const int ToleranceSeconds = 5;

    public bool IsSameAs(ServerIdentity other) => Name == other.Name && Math.Abs(StartedAt - other.StartedAt) <= ToleranceSeconds;
}

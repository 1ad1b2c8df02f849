using System.Collections.Concurrent;
using System.Security.Claims;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>
/// Records sign-outs, and tells whether a session was signed out on any node. Staff must get in during a database outage, so each
/// node keeps their sign-outs in memory. Customers' sign-outs are looked up, because a customer can create any number of them.
/// </summary>
internal sealed partial class SignOuts(SignOutTable table, ConfirmedChanges changes, TimeProvider clock, ILogger<SignOuts> log)
    : SweepService(RefreshInterval, clock), IRepeater<SignedOutSession>
{
    /// <summary>The id of a sign-out that ends every earlier staff session.</summary>
    private const string AllStaff = "all-staff";

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, SignedOutSession> _staff = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SignedOutSession> _unstored = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _startSecond = clock.GetUtcNow().ToUnixTimeSeconds();
    private volatile bool _isFailing;

    protected override TimeSpan FirstDelay => TimeSpan.Zero;

    /// <summary>Ends the sessions of <paramref name="user"/>. If the database is unavailable, they are stored later.</summary>
    /// <returns>False if a sign-out is only in this node's memory so far.</returns>
    public async Task<bool> AddAsync(ClaimsPrincipal user)
    {
        foreach (var session in user.Identities)
        {
            if (Session.GetId(session) is not { } id)
            {
                continue;
            }

            // A copy of the cookie may have been renewed, so this session's own expiry could be too early.
            var expiresAt = Clock.GetUtcNow() + Session.Lifetime;
            var signOut = new SignedOutSession(id, IsStaff: CustomerSession.GetLink(session) is null, expiresAt);
            _unstored[id] = signOut;
            changes.Add(this, signOut);
            if (signOut.IsStaff)
            {
                _staff[id] = signOut;
            }
        }

        try
        {
            await StoreAsync(CancellationToken.None).WaitAsync(Session.CheckTimeout);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            LogFailure(DatabaseFault.Describe(e));
        }

        return !user.Identities.Select(Session.GetId).OfType<string>().Any(_unstored.ContainsKey);
    }

    /// <summary>Call this after a restore, which has lost the sign-outs since the backup.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task AddAllStaffAsync()
    {
        var now = Clock.GetUtcNow();
        return table.WriteAsync(new(AllStaff, IsStaff: true, now + Session.Lifetime), now, CancellationToken.None);
    }

    /// <summary>
    /// Works without the database. A node that has never read the sign-outs counts every session from before its start as signed
    /// out, so staff have to sign in again.
    /// </summary>
    public async Task<bool> ContainsStaffAsync(ClaimsIdentity session)
    {
        if ((Session.GetExpiry(session) - Session.Lifetime).ToUnixTimeSeconds() < _startSecond)
        {
            try
            {
                await _loaded.Task.WaitAsync(Session.CheckTimeout);
            }
            catch (TimeoutException)
            {
                return true;
            }
        }

        return _staff.ContainsKey(Session.GetId(session)!)
            || Session.GetExpiry(session) < _staff.GetValueOrDefault(AllStaff)?.ExpiresAt;
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> ContainsCustomerAsync(string id, CancellationToken cancellation) =>
        _unstored.ContainsKey(id) || await table.ContainsAsync(id, cancellation);

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var now = Clock.GetUtcNow();
        foreach (var expired in _staff.Where(entry => entry.Value.ExpiresAt <= now))
        {
            _staff.TryRemove(expired);
        }

        foreach (var signOut in await table.ListStaffAsync(now, cancellationToken))
        {
            _staff[signOut.Id] = signOut;
        }

        _loaded.TrySetResult();
        await StoreAsync(cancellationToken);
        _isFailing = false;
    }

    async Task IRepeater<SignedOutSession>.RepeatAsync(
        IReadOnlyList<SignedOutSession> signOuts, CancellationToken cancellationToken)
    {
        foreach (var signOut in signOuts)
        {
            await table.WriteAsync(signOut, Clock.GetUtcNow(), cancellationToken);
        }
    }

    protected override void LogFailure(string fault)
    {
        if (!_isFailing)
        {
            _isFailing = true;
            LogNotShared(fault);
        }
    }

    private async Task StoreAsync(CancellationToken cancellation)
    {
        foreach (var entry in _unstored)
        {
            await table.WriteAsync(entry.Value, Clock.GetUtcNow(), cancellation);
            _unstored.TryRemove(entry);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to share sign-outs through the database; will retry: {Fault}")]
    private partial void LogNotShared(string fault);
}

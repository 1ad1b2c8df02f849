using System.Security.Claims;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Operations;

/// <summary>Who requests an operation. API handlers bind a caller as a parameter, and pages inject one.</summary>
/// <param name="Via">The interface that the caller uses.</param>
/// <param name="GetUserAsync">Called for each operation, because a session can end while its page is open.</param>
internal sealed record Caller(Via Via, Func<Task<ClaimsPrincipal>> GetUserAsync)
{
    /// <summary>The validated invitation that the caller presented, if any.</summary>
    public Invitation? Invitation { get; init; }

    /// <summary>Checks an open page's sessions again before a change. An HTTP request has only just been authenticated.</summary>
    public Func<Task<ClaimsPrincipal>> CheckUserAsync { get; init; } = GetUserAsync;

    /// <summary>Called after each of the caller's operations that may have changed something.</summary>
    public Action? OnChange { get; init; }

    public async Task<bool> IsApplicationAsync() => Policies.IsApplication(await GetUserAsync());

    public static Caller From(HttpContext context, Via via) => new(via, () => Task.FromResult(context.User));

    public static ValueTask<Caller?> BindAsync(HttpContext context) => new(From(context, Via.Api));
}

internal enum Via
{
    Api,

    /// <summary>The dashboard or the customer portal.</summary>
    Dashboard,

    /// <summary>The form behind an invitation or an emailed link.</summary>
    Link,
}

/// <summary>The subscription that an operation acts on: an id, or the view that a page shows.</summary>
/// <param name="Id">The subscription id; empty if the operation has no single subscription.</param>
/// <param name="Shown">Limits the operation to this view's generation. Customers have no access without it.</param>
internal sealed record OperationTarget(string Id, SubscriptionView? Shown = null)
{
    public static readonly OperationTarget None = new("");

    public static implicit operator OperationTarget(string id) => new(id);

    public static implicit operator OperationTarget(SubscriptionView shown) => new(shown.Id, shown);
}

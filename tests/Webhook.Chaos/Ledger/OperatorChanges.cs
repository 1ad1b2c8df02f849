using System.Text.Json;
using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Fleet;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Ledger;

/// <summary>
/// What people do while the database fails over. Through each node, an operator revokes a customer's links, erases a learner,
/// changes the URL and the event types, and cancels. The subscriptions are paused, so their endpoints get no request.
/// </summary>
internal sealed class OperatorChanges(NodeFleet fleet, DatabasePair database, MisbehavingEndpoints endpoints, bool hasTypes)
{
    private const string Revoke = "revoke links";
    private const string Erase = "erase a learner";
    private const string ChangeUrl = "change of settings";
    private const string Cancel = "cancel";

    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(90);

    private int _created;

    /// <summary>Creates a subscription with a queued event for each node. Call this before the standby lags.</summary>
    public async Task<IReadOnlyList<Customer>> PrepareAsync(CancellationToken cancellation)
    {
        var customers = new List<Customer>();
        foreach (var node in fleet.Nodes)
        {
            var id = $"changed-{_created++}";
            await fleet.CreatePausedSubscriptionAsync(id, endpoints.UrlOf(id), cancellation);
            await fleet.SendAsync(PostIntegrityCheck.CreateLesson(id, LedgerEntry.IdOf(0), DateTimeOffset.UtcNow), cancellation);
            customers.Add(new Customer(id, node, (await fleet.PlacementAsync([id], cancellation)).GetValueOrDefault(id)));
        }

        return customers;
    }

    /// <summary>Tries each change once, and returns those that a node has confirmed.</summary>
    public async Task<IReadOnlyList<Change>> MakeAsync(IReadOnlyList<Customer> customers, CancellationToken cancellation)
    {
        var confirmed = await Task.WhenAll(customers.Select(async customer =>
        {
            var changes = new List<Change>();
            foreach (var name in new[] { Revoke, Erase, ChangeUrl, Cancel })
            {
                if (await TryMakeAsync(customer, name, cancellation))
                {
                    changes.Add(new Change(customer, name));
                }
            }

            return changes;
        }));
        return [.. confirmed.SelectMany(changes => changes)];
    }

    /// <summary>Waits until the changes and their audit entries are back, as far as the nodes can know them.</summary>
    /// <param name="changes">The confirmed changes.</param>
    /// <param name="isLossy">Whether the standby lagged.</param>
    /// <param name="survivors">The nodes that ran throughout the fault.</param>
    /// <param name="cancellation">Ends the check.</param>
    /// <returns>What is still missing.</returns>
    public async Task<IReadOnlyList<string>> CheckAsync(
        IReadOnlyList<Change> changes, bool isLossy, IReadOnlyList<SupervisedNode> survivors, CancellationToken cancellation)
    {
        var owners = await fleet.PlacementAsync(changes.Select(change => change.Customer.Id).Distinct(), cancellation);
        var missing = new List<string>();
        try
        {
            await Eventually.TrueAsync(AreBackAsync, () => "the changes are back", RepairTimeout, cancellation);
        }
        catch (TimeoutException)
        {
            // The list names what the last check missed.
        }

        return missing;

        async Task<bool> AreBackAsync()
        {
            var found = new List<string>();
            foreach (var change in changes)
            {
                var (id, via, owner) = change.Customer;
                var hasState = owners.GetValueOrDefault(id) == owner && survivors.Any(node => node.ContactPoint == owner);
                var isKnown = change.Name is ChangeUrl or Cancel ? hasState : survivors.Contains(via);
                if ((isKnown || !isLossy) && !await IsInForceAsync(change, cancellation))
                {
                    found.Add($"The failover undid \"{change.Name}\" of {id}, which {via.ContactPoint} had confirmed.");
                }

                // Audit entries are written in the background, so a node that dies can lose them in any failover.
                if (survivors.Contains(via) && !await IsAuditedAsync(change, cancellation))
                {
                    found.Add($"The audit log lacks \"{change.Name}\" of {id}, which {via.ContactPoint} had confirmed.");
                }
            }

            missing = found;
            return found.Count == 0;
        }
    }

    private async Task<bool> TryMakeAsync(Customer customer, string name, CancellationToken cancellation)
    {
        var path = $"/v1/subscriptions/{customer.Id}";
        (HttpMethod Method, string Path, object? Body) request = name switch
        {
            Revoke => (HttpMethod.Delete, $"{path}/links", null),
            Erase => (HttpMethod.Post, "/v1/erasures", CreateErasure(customer, isDryRun: false)),
            ChangeUrl when hasTypes =>
                (HttpMethod.Put, path, new { callback_url = NewUrlOf(customer), event_types = PostIntegrityCheck.EventTypes }),
            ChangeUrl => (HttpMethod.Put, path, new { callback_url = NewUrlOf(customer) }),
            _ => (HttpMethod.Delete, path, null),
        };
        var response = await TrySendAsync(customer.Via, request.Method, request.Path, request.Body, cancellation);
        return response is not null && (name != Erase || CountErased(response) == 1);
    }

    private async Task<bool> IsInForceAsync(Change change, CancellationToken cancellation)
    {
        var customer = change.Customer;
        switch (change.Name)
        {
            case Revoke:
                return await ExistsAsync("webhook_links WHERE subscription = $1 AND revoked > 0", cancellation, customer.Id);
            case Erase:
                var search = CreateErasure(customer, isDryRun: true);
                return await TrySendAsync(customer.Via, HttpMethod.Post, "/v1/erasures", search, cancellation) is { } found
                    && CountErased(found) == 0;
            default:
                var (field, value) = change.Name == Cancel ? ("phase", "Cancelled") : ("callback_url", NewUrlOf(customer));
                var view = await fleet.TryGetAsync($"/v1/subscriptions/{customer.Id}", cancellation);
                var needsList = hasTypes && change.Name == ChangeUrl;
                return view?.GetProperty(field).GetString() == value
                    && (!needsList || view?.TryGetProperty("event_types", out _) == true);
        }
    }

    private Task<bool> IsAuditedAsync(Change change, CancellationToken cancellation) =>
        ExistsAsync("webhook_audit WHERE subscription = $1 AND action = $2", cancellation, change.Customer.Id, change.Name);

    private Task<bool> ExistsAsync(string rows, CancellationToken cancellation, params object[] parameters) =>
        Sql.ScalarAsync<bool>(database.ConnectionString, $"SELECT EXISTS (SELECT FROM {rows})", cancellation, parameters);

    private string NewUrlOf(Customer customer) => endpoints.UrlOf($"{customer.Id}-moved");

    private static object CreateErasure(Customer customer, bool isDryRun) =>
        new { id = "1", subscription = customer.Id, dry_run = isDryRun };

    /// <summary>Returns null if the erasure is not complete.</summary>
    private static int? CountErased(string response)
    {
        var erasure = JsonSerializer.Deserialize<JsonElement>(response);
        var isComplete = erasure.GetProperty("unanswered").GetArrayLength() == 0
            && erasure.GetProperty("next").ValueKind == JsonValueKind.Null;
        return isComplete ? erasure.GetProperty("events").GetArrayLength() : null;
    }

    /// <summary>Returns the response's body; null if the request failed.</summary>
    private static async Task<string?> TrySendAsync(
        SupervisedNode node, HttpMethod method, string path, object? body, CancellationToken cancellation)
    {
        try
        {
            using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
            using var response = await node.Process.Api.SendAsync(request, cancellation);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync(cancellation) : null;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <param name="Id">The subscription id.</param>
    /// <param name="Via">The node that gets the operator's requests.</param>
    /// <param name="Owner">The node that ran the subscription before the fault; null if unknown.</param>
    internal sealed record Customer(string Id, SupervisedNode Via, string? Owner);

    /// <param name="Customer">The changed subscription.</param>
    /// <param name="Name">The change's name in the audit log.</param>
    internal sealed record Change(Customer Customer, string Name);
}

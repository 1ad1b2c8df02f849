using System.ComponentModel;
using System.Security.Claims;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary><c>/v1/subscriptions</c>: creates, updates, shows, cancels and lists subscriptions.</summary>
internal static class SubscriptionEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPut("/{id}", PutAsync)
            .WithName("PutSubscription").Requires(Operation.ChangeSettings).WithSummary("Create or update a subscription")
            .WithDescription(
                "An update keeps the settings that you omit. A request with `callback_url` reactivates a cancelled "
                    + "subscription, with its stored settings. An id belongs to one customer, so never give it to another. "
                    + "The id has 1 to 128 characters of `A-Z a-z 0-9 . _ -`, and starts with a letter or digit. An "
                    + "`application` key needs `customer` to create a subscription, cannot reactivate one, and gets 403 for "
                    + "a field that only operators may set.")
            .Accepts<PutBody>("application/json").Produces<SubscriptionView>()
            .Produces<SubscriptionView>(StatusCodes.Status201Created).ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status412PreconditionFailed).ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        routes.MapGet("/{id}", GetAsync).WithName("GetSubscription").Requires(Operation.ViewSubscriptions)
            .WithSummary("Get a subscription")
            .WithDescription("Returns the status, open problems, settings, event counts and retry state.")
            .Produces<SubscriptionView>().ProducesProblem(StatusCodes.Status404NotFound);
        routes.MapPost("/{id}/confirm", ConfirmAsync)
            .WithName("ConfirmSubscription").Requires(Operation.ConfirmState).WithSummary("Get a subscription after a commit")
            .WithDescription(
                "While a synchronous standby is unavailable, a `GET` can show a change that has failed with 503, and that a "
                    + "failover will undo. This request first waits until earlier changes are durable. It changes no setting "
                    + "or event.")
            .Produces<SubscriptionView>().ProducesProblem(StatusCodes.Status404NotFound)
            .WithMetadata(new SuccessLogLevel(LogLevel.Debug));
        routes.MapDelete("/{id}", CancelAsync)
            .WithName("CancelSubscription").Requires(Operation.Cancel)
            .WithSummary("Cancel a subscription")
            .WithDescription(
                "Stops accepting and delivering events. Queued and parked events are kept for the retention period "
                    + "(`Persistence:Retention`); a `PUT` within that time restores them. The settings are kept, and the id "
                    + "stays taken.")
            .Produces<SubscriptionView>().ProducesProblem(StatusCodes.Status404NotFound);
        routes.MapGet("", ListAsync)
            .WithName("ListSubscriptions").Requires(Operation.ViewSubscriptions).WithSummary("List subscriptions")
            .WithDescription("Returns a page of subscriptions, sorted by id. In this list, `Idle` includes `Delivering`.")
            .Produces<SubscriptionPage>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<IResult> PutAsync(
        string id,
        HttpContext context,
        Caller caller,
        SubscriptionOperations operations,
        [
            FromHeader(Name = "If-None-Match"),
            Description("Set to * to create only. If the id exists, even as a cancelled subscription, the response is 412.")
        ]
            string? ifNoneMatch = null,
        [Description(
            "When reactivating a cancelled subscription, true deletes its events. A different URL requires false, which confirms "
                + "that the same customer is returning, and delivers the events to the new URL."
        )]
            bool? discard = null)
    {
        var (change, problem) = await PutBody.ReadAsync(id, context);
        if (problem is not null)
        {
            return problem;
        }

        var onlyNew = ifNoneMatch?.Trim() == "*";
        var reply = await operations.PutAsync(caller, id, change, discard, onlyNew, context.RequestAborted);
        return ApiResults.From(reply, stored =>
        {
            var view = ApiResults.Show(stored.View, context.User);
            return stored.Created
                ? Results.Created($"{context.Request.PathBase.ToUriComponent()}/v1/subscriptions/{id}", view)
                : Results.Ok(view);
        });
    }

    private static async Task<IResult> GetAsync(
        string id, HttpContext context, SubscriptionClient client, StatusReader status)
    {
        var reply = await client.AskAsync(new GetSubscription(id), context.RequestAborted);
        var view = ApplicationRules.Hide(reply, Policies.IsApplication(context.User));
        if (!view.IsRejected)
        {
            view = await status.AddToAsync(view.Value, context.RequestAborted);
        }

        return ApiResults.From(view, context.User);
    }

    private static async Task<IResult> ConfirmAsync(
        string id, HttpContext context, SubscriptionClient client, StatusReader status)
    {
        if (await client.ConfirmStateAsync(id, context.RequestAborted) is { } unconfirmed)
        {
            return ApiResults.From((Result<SubscriptionView>)unconfirmed, context.User);
        }

        return await GetAsync(id, context, client, status);
    }

    private static async Task<IResult> CancelAsync(
        string id, HttpContext context, Caller caller, SubscriptionOperations operations) =>
        ApiResults.From(await operations.CancelAsync(caller, id, context.RequestAborted), context.User);

    private static async Task<IResult> ListAsync(
        SubscriptionListSearch search, StatusReader status, ClaimsPrincipal user, CancellationToken cancellation,
        string? phase = null, string? after = null, int limit = 100,
        [Description("Only subscriptions with unresolved rejections.")] bool rejected = false,
        [Description(
            "Only subscriptions that have a problem of this kind, such as `parked`. `any` selects those with a problem, `none` "
                + "the healthy ones, and `unknown` those with that status.")]
            string? problem = null,
        [Description("Only subscriptions whose callback URL has exactly this host. A URL stands for its host.")]
            string? host = null,
        [Description("Only this customer's subscriptions.")] string? customer = null,
        [Description("Only subscriptions that receive this event type. Without a list, that is `lesson.completed`.")]
            string? type = null)
    {
        if (Problem.CheckLimit(limit) is { } invalidLimit)
        {
            return invalidLimit;
        }

        if (after is not null && Ids.CheckAnySubscriptionId(after) is { } error)
        {
            return Problem.Invalid("after", error);
        }

        var wanted = phase is null ? null : SubscriptionListFilter.ParsePhase(phase);
        if (phase is not null && wanted is null)
        {
            return Problem.Invalid("phase", $"Unknown phase. Use one of: {string.Join(", ", Enum.GetNames<Phase>())}.");
        }

        var kind = problem is null ? null : ProblemQuery.Parse(problem);
        if (problem is not null && kind is null)
        {
            return Problem.Invalid("problem", $"Unknown problem. Use one of: {string.Join(", ", ProblemQuery.Names)}.");
        }

        // An empty customer must not list everyone's subscriptions.
        if (customer is not null && Ids.CheckCustomerId(customer.Trim()) is { } invalidCustomer)
        {
            return Problem.Invalid(CustomerRules.CustomerField, invalidCustomer);
        }

        if (type is not null && EventTypeList.CheckName(type.Trim()) is { } invalidType)
        {
            return Problem.Invalid("type", invalidType);
        }

        var filter = new SubscriptionListFilter(wanted, Problem: kind, Rejected: rejected, Host: host)
        {
            Customer = customer?.Trim(),
            NeedsCustomer = Policies.IsApplication(user),
            Type = type?.Trim(),
        };
        // Counted first, so that a row that is refreshed meanwhile is not missing from both.
        var uncheckedRows = await search.CountUncheckedAsync(filter, cancellation);
        var rows = await status.AddToAsync(
            await search.PageAsync(filter, after, before: null, limit + 1, cancellation), cancellation);
        var page = rows.Take(limit).Select(row => ReaderView.Filter(row, user)).ToList();
        return Results.Ok(new SubscriptionPage(page, rows.Count > limit ? page[^1].Id : null) { Unchecked = uncheckedRows });
    }

    /// <summary>
    /// A page of subscriptions. Pass <paramref name="Next"/> as <c>after</c> to get the next page; it is null on the last page.
    /// </summary>
    private sealed record SubscriptionPage(IReadOnlyList<SubscriptionListRow> Subscriptions, string? Next)
    {
        /// <summary>
        /// With <c>type</c>: how many subscriptions are left out, because their types are not known yet after an upgrade. Omitted
        /// if there are none.
        /// </summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Unchecked { get; init; }
    }
}

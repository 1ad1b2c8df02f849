using Webhook.Cluster.Actors;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Operations;

/// <summary>Operations on a subscription's events. A reference is an event id, or a sequence number such as <c>#17</c>.</summary>
internal sealed class EventOperations(
    OperationRunner runner, SubscriptionClient client, EventSearch search, RefusedEvents refused, StatementReader statements,
    Replayer replayer, RejectionSearch rejections, RecentEvents recent, EventCounter counter,
    TransformationScheduler transformations, DeliveryPolicy policy, ReplayTracker replays)
{
    public Task<Result<EventList>> ListAsync(
        Caller caller, OperationTarget target, EventFilter filter, long? after, int limit, CancellationToken cancellation) =>
        ViewAsync<EventList>(caller, target, async () =>
        {
            var page = await search.PageAsync(target.Id, filter, after, limit, cancellation);
            return page.IsRejected || after is not null
                ? page
                : await rejections.AddToAsync(page.Value, target.Id, await GenerationAsync(caller, target), filter, cancellation);
        });

    public Task<Result<EventDetail>> GetAsync(
        Caller caller, OperationTarget target, string reference, CancellationToken cancellation) =>
        ViewAsync<EventDetail>(caller, target, async () =>
        {
            // Running a signed command is a replay.
            var maySign = await runner.IsAllowedAsync(caller, Operation.Replay, target);
            var found = await search.GetAsync(target.Id, reference, maySign, cancellation);
            return found.Rejection is { Field: CommandRejected.EventField, WasDropped: false } error
                ? await rejections.ExplainAsync(error, target.Id, await GenerationAsync(caller, target), reference, cancellation)
                : found;
        });

    public Task<Result<IReadOnlyList<PeriodCount>>> CountAsync(
        Caller caller, OperationTarget target, IReadOnlyList<DateTimeOffset> boundaries, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => counter.CountAsync(target.Id, boundaries, cancellation));

    public Task<Result<EventsCompared>> CompareAsync(Caller caller, OperationTarget target, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => refused.CompareAsync(target.Id, cancellation));

    public Task<Result<IReadOnlyList<RefusedEvent>>> ListRefusedAsync(
        Caller caller, OperationTarget target, int limit, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => refused.NewestAsync(target.Id, limit, cancellation));

    /// <summary>Returns the latest events with their payloads, to try a filter on them.</summary>
    public Task<Result<IReadOnlyList<RecentEvent>>> ListRecentAsync(
        Caller caller, OperationTarget target, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => recent.ReadAsync(target.Id, cancellation));

    public Task<Result<IAsyncEnumerable<StatementLine>>> OpenStatementAsync(
        Caller caller, OperationTarget target, DateTimeOffset? since, DateTimeOffset? until, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => statements.OpenAsync(target.Id, since, until, cancellation));

    /// <summary>
    /// Applies a transformation to a stored event, or to a sample if <paramref name="eventId"/> is null. The
    /// <paramref name="type"/> need not be selected.
    /// </summary>
    public Task<Result<Preview>> PreviewAsync(
        Caller caller, string id, string? expression, string? eventId, CancellationToken cancellation, string? type = null) =>
        runner.RunAsync<Preview>(caller, Operation.Preview, id, async () =>
        {
            if (SettingsRules.CheckTransformation(expression) is { } tooLong)
            {
                return tooLong;
            }

            if (type is not null && EventTypeList.CheckName(type) is { } invalid)
            {
                return new CommandRejected(CommandError.Invalid, EventType.Field, invalid);
            }

            var stored = await client.AskAsync(new GetSubscription(id), cancellation);
            if (stored.IsRejected)
            {
                return stored.Rejection;
            }

            var view = stored.Value;
            var payload = eventId is null
                ? EventTypeRules.SampleOf(policy, type ?? view.Selection.DefaultType).ToArray()
                : await search.GetPayloadAsync(id, eventId, cancellation);
            if (payload.IsRejected)
            {
                return payload.Rejection;
            }

            if (type is not null && view.Selection.Prepare(id, payload.Value).Type is var actual && actual != type)
            {
                return new CommandRejected(
                    CommandError.Invalid, EventType.Field,
                    $"The event has the type {actual}. Choose an event of the type {type}.");
            }

            return await transformations.PreviewAsync(policy, view, expression, payload.Value, eventId, cancellation);
        });

    public Task<Result<Replayed>> ReplayAsync(
        Caller caller, OperationTarget target, IReadOnlyList<string> references, CancellationToken cancellation = default) =>
        RunReplayAsync(
            caller, Operation.Replay, target, progress => replayer.ByIdAsync(target.Id, references, cancellation, progress));

    public Task<Result<Replayed>> ReplayParkedAsync(
        Caller caller, OperationTarget target, CancellationToken cancellation = default) =>
        RunReplayAsync(
            caller, NameReplay(target, "replay of all parked"), target, _ => replayer.AllParkedAsync(target.Id, cancellation));

    public Task<Result<Replayed>> ReplayBetweenAsync(
        Caller caller, OperationTarget target, ReplayRange range, CancellationToken cancellation = default) =>
        RunReplayAsync(
            caller, NameReplay(target, "replay of a time range"), target,
            progress => replayer.BetweenAsync(target.Id, range, cancellation, progress));

    /// <summary>A dry run of <see cref="ReplayBetweenAsync"/>.</summary>
    public Task<Result<Replayed>> CountBetweenAsync(
        Caller caller, OperationTarget target, ReplayRange range, CancellationToken cancellation) =>
        runner.RunAsync(
            caller, Operation.Replay.AsDryRun(), target,
            () => replayer.CountBetweenAsync(target.Id, range, cancellation, Replayer.MaxDryRunCount));

    public Task<Result<ReplayList>> ListReplaysAsync(Caller caller, OperationTarget target, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => replays.ListAsync(target.Id, cancellation));

    public Task<Result<Replayed>> ContinueReplayAsync(
        Caller caller, OperationTarget target, string replayId, CancellationToken cancellation = default) =>
        RunReplayAsync(
            caller, Operation.ContinueReplay, target,
            progress => replayer.ContinueAsync(target.Id, replayId, progress, cancellation));

    public Task<Result<ReplayStatus>> DismissReplayAsync(
        Caller caller, OperationTarget target, string replayId, CancellationToken cancellation = default) =>
        runner.RunAsync(
            caller, Operation.DismissReplay, target, () => replays.DismissAsync(target.Id, replayId, cancellation),
            dismissed => Operation.DismissReplay with
            {
                Detail = DescribeReplay($"events: {dismissed.Queued}", new(dismissed.Since, dismissed.Until), dismissed.State),
            });

    /// <summary>Counts a range of <see cref="MissedEvents"/>. Roles that cannot replay need to see the deadline too.</summary>
    public Task<Result<Replayed>> CountMissedAsync(
        Caller caller, OperationTarget target, ReplayRange range, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => replayer.CountBetweenAsync(target.Id, range, cancellation));

    public Task<Result<EventView>> DropAsync(Caller caller, string id, string reference, CancellationToken cancellation)
    {
        var dropper = new EventDropper(client, id);
        return runner.RunAsync(
            caller, Operation.Drop with { Detail = reference, ListDiscarded = dropper.ListDropped }, id,
            () => dropper.DropAsync(reference, onlyIfParked: false, cancellation));
    }

    public Task<Result<EventsDropped>> DropManyAsync(
        Caller caller, OperationTarget target, IReadOnlyList<string> references, bool onlyIfParked,
        CancellationToken cancellation = default) =>
        RunDropAsync(caller, target, dropper => dropper.DropManyAsync(references, onlyIfParked, cancellation));

    public Task<Result<List<string>>> ListParkedIdsAsync(Caller caller, OperationTarget target, CancellationToken cancellation) =>
        ViewAsync(caller, target, () => new EventDropper(client, target.Id).ListParkedAsync(cancellation));

    /// <summary>Drops the given parked events, or all if null. An event that was replayed since its selection is kept.</summary>
    public Task<Result<EventsDropped>> DropParkedAsync(
        Caller caller, OperationTarget target, IReadOnlyList<string>? ids, CancellationToken cancellation = default) =>
        RunDropAsync(caller, target, dropper => dropper.DropParkedAsync(ids, cancellation));

    private Task<Result<EventsDropped>> RunDropAsync(
        Caller caller, OperationTarget target, Func<EventDropper, Task<Result<EventsDropped>>> drop)
    {
        var dropper = new EventDropper(client, target.Id);
        var operation = Operation.Drop with { ListDiscarded = dropper.ListDropped };
        return runner.RunAsync(
            caller, operation, target, () => drop(dropper),
            done => operation with { Detail = $"events: {done.Dropped}", ChangedNothing = done.Dropped == 0 });
    }

    /// <summary>The only generation whose rejections the caller may see; null for staff.</summary>
    private static async Task<int?> GenerationAsync(Caller caller, OperationTarget target) =>
        Policies.CanViewAll(await caller.GetUserAsync()) ? null : target.Shown?.Generation;

    private Task<Result<T>> ViewAsync<T>(Caller caller, OperationTarget target, Func<Task<Result<T>>> read)
        where T : class => runner.RunAsync(caller, Operation.ViewEvents, target, read);

    /// <summary>Released audit logs name the kind of replay only if it was started on a subscription's page.</summary>
    private static Operation NameReplay(OperationTarget target, string nameOnPage) =>
        target.Shown is null ? Operation.Replay : Operation.Replay with { Name = nameOnPage };

    private static string DescribeEnd(Replayed done) => done.Detail is null ? "finished" : $"finished. {done.Detail}";

    private static string DescribeReplay(string count, ReplayRange? range, string? note)
    {
        string?[] parts = [count, range is null ? null : $"{TimeText.Utc(range.Since)} to {TimeText.Utc(range.Until)}", note];
        return string.Join("; ", parts.OfType<string>());
    }

    private async Task<Result<Replayed>> RunReplayAsync(
        Caller caller, Operation operation, OperationTarget target, Func<ReplayProgress, Task<Result<Replayed>>> replay)
    {
        var progress = new ReplayProgress { IsOnPage = caller.Via == Via.Dashboard };
        // The request or the session may be over when the replay ends.
        var user = await caller.GetUserAsync();
        var starter = caller with { GetUserAsync = () => Task.FromResult(user) };
        var result = await runner.RunAsync(
            caller, operation, target, () => replay(progress),
            done => operation with
            {
                Detail = progress.Background is null
                    ? DescribeReplay($"events: {done.Queued}", progress.Range, progress.Range is null ? null : DescribeEnd(done))
                    : DescribeReplay("continues in the background", progress.Range, note: null),
            });
        if (progress.Background is { } background)
        {
            _ = RecordWhenDoneAsync(background);
        }
        else if (progress.Stop is { } stop && (progress.Queued > 0 || progress.Range is not null))
        {
            await RecordEndAsync(stop);
        }

        return result;

        async Task RecordWhenDoneAsync(Task<CommandRejected?> running) => await RecordEndAsync(await running);

        Task RecordEndAsync(CommandRejected? stop)
        {
            var note = stop is null ? progress.ToReply().Detail : stop.Detail;
            var entry = operation with
            {
                Name = stop is null ? "replay finished" : "replay stopped",
                Detail = DescribeReplay($"events: {progress.Queued}", progress.Range, note),
            };
            return runner.RecordPartAsync(starter, entry, target.Id, isConfirmed: stop?.Reason != CommandError.Unavailable);
        }
    }
}

using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Api;

/// <summary><c>/v1/outboxes</c>: lists and retires outboxes, and reads and writes their checkpoints.</summary>
internal static class OutboxEndpoints
{
    private const string Time = "time";
    private const string Epoch = "epoch";
    private const string Resending = "resending";
    private const string Incomplete = "incomplete";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("", ListAsync)
            .WithName("ListOutboxes").Requires(Operation.ViewStatus).WithSummary("List outboxes")
            .WithDescription("Returns every outbox's checkpoint, and whether the outbox has resent what the database lost.")
            .Produces<OutboxList>().ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        routes.MapPost("/{id}/retire", RetireAsync)
            .WithName("RetireOutbox").Requires(Operation.RetireOutbox).WithSummary("Retire an outbox")
            .WithDescription("Stops reporting the outbox as `silent` until it writes a checkpoint again. Keeps its checkpoint.")
            .Produces<OutboxView>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        routes.MapGet("/{id}/checkpoint", ReadAsync)
            .WithName("GetCheckpoint").Requires(Operation.UseCheckpoint).WithSummary("Get an outbox's checkpoint")
            .WithDescription("Returns the current epoch, and the checkpoint or null.")
            .Produces<CheckpointState>().ProducesProblem(StatusCodes.Status422UnprocessableEntity)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        routes.MapPut("/{id}/checkpoint", WriteAsync)
            .WithName("PutCheckpoint").Requires(Operation.UseCheckpoint).WithSummary("Write an outbox's checkpoint")
            .WithDescription("Stores the checkpoint. Returns 409 if its `epoch` is no longer the current one.")
            .Accepts<Checkpoint>("application/json").Produces<CheckpointState>()
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status422UnprocessableEntity)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable).WithMetadata(new SuccessLogLevel(LogLevel.Debug));
    }

    private static async Task<IResult> ListAsync(CheckpointService checkpoints, CancellationToken cancellation) =>
        ApiResults.From(await checkpoints.ListAsync(cancellation), list => Results.Ok(list));

    private static async Task<IResult> RetireAsync(string id, Caller caller, ClusterOperations cluster) =>
        ApiResults.From(await cluster.RetireOutboxAsync(caller, id), outbox => Results.Ok(outbox));

    private static async Task<IResult> ReadAsync(string id, CheckpointService checkpoints, CancellationToken cancellation) =>
        ApiResults.From(await checkpoints.HandleAsync(new CheckpointRequest(id), cancellation), state => Results.Ok(state));

    private static async Task<IResult> WriteAsync(string id, HttpContext context, CheckpointService checkpoints)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, Time, Epoch, Resending, Incomplete);
        if (problem is not null)
        {
            return problem;
        }

        if (TimestampText.Parse(ReadText(body, Time)) is not { } time)
        {
            return TimeField.Invalid(Time);
        }

        if (ReadText(body, Epoch) is not { } epoch)
        {
            return Problem.Invalid(Epoch, "Expected the epoch that the preceding GET returned, as a string.");
        }

        var resending = 0L;
        if (body.TryGetProperty(Resending, out var count)
            && count.ValueKind != JsonValueKind.Null
            && (count.ValueKind != JsonValueKind.Number || !count.TryGetInt64(out resending)))
        {
            return Problem.Invalid(Resending, "Expected a whole number of events.");
        }

        if (!JsonBody.TryReadFlag(body, Incomplete, out var isIncomplete))
        {
            return Problem.Invalid(Incomplete, "Expected true or false.");
        }

        var request = new CheckpointRequest(id, new Checkpoint(time, epoch, resending, isIncomplete));
        return ApiResults.From(
            await checkpoints.HandleAsync(request, context.RequestAborted),
            state => state.Epoch == epoch
                ? Results.Ok(state)
                : Problem.Create(
                    StatusCodes.Status409Conflict, Epoch,
                    "The epoch has changed, so the database may have lost events. Read the checkpoint again."));
    }

    private static string? ReadText(JsonElement body, string field) =>
        body.TryGetProperty(field, out var value) && JsonBody.TryReadText(value, out var text) ? text : null;
}

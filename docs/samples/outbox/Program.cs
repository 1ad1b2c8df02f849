// Saves a lesson attempt and its event in one transaction, using EF Core on PostgreSQL.
// Packages: Webhook.Outbox and Npgsql.EntityFrameworkCore.PostgreSQL.
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;
using Webhook.Messages;
using Webhook.Outbox;

var builder = WebApplication.CreateBuilder(args);
var database = builder.Configuration.GetConnectionString("Lessons");
builder.Services.AddDbContext<LessonsContext>(options => options.UseNpgsql(database, npgsql => npgsql.EnableRetryOnFailure()));
builder.Services.AddLessonEventSender(builder.Configuration.GetRequiredSection("Webhooks").Get<LessonEventSenderOptions>()!);
builder.Services.AddLessonOutbox(() => new NpgsqlConnection(database));

var app = builder.Build();
await using (var scope = app.Services.CreateAsyncScope())
{
    await scope.ServiceProvider.GetRequiredService<LessonsContext>().Database.EnsureCreatedAsync();
}

await app.Services.GetRequiredService<LessonOutbox>().CreateTableAsync();

// To resend by hand: --resend-since 2026-03-01T01:50:00Z [--subscriptions customer-7,customer-8]
if (app.Configuration.GetValue<DateTimeOffset?>("resend-since") is { } since)
{
    var outbox = app.Services.GetRequiredService<LessonOutbox>();
    if (app.Configuration["subscriptions"] is { } subscriptions)
    {
        Console.WriteLine($"Queued {await outbox.ResendAsync(since, subscriptions.Split(','))} events for {subscriptions}.");
        return;
    }

    var queued = await outbox.ResendAsync(since);
    Console.WriteLine($"Queued {queued} events.");
    return;
}

// For an erasure request: --erase-learner 1234
if (app.Configuration["erase-learner"] is { } learnerId)
{
    var outbox = app.Services.GetRequiredService<LessonOutbox>();
    var erased = await outbox.EraseLearnerAsync(id: learnerId);
    Console.WriteLine($"Erased {erased} events.");
    return;
}

// Starting an attempt sends no event. At worst, a retry leaves a second attempt that is never completed.
app.MapPost("/attempts", async (Attempt attempt, LessonsContext lessons) =>
{
    lessons.Add(attempt);
    await lessons.SaveChangesAsync();
    return attempt.Id;
});

app.MapPost("/attempts/{id}/complete", async (int id, Grade grade, LessonsContext lessons, LessonOutbox outbox) =>
{
    // Fix the id and the time outside the delegate, so that a retry builds the same event. Whole seconds survive any database.
    var eventId = $"attempt-{Guid.NewGuid():N}";
    var completedAt = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
    return await lessons.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
    {
        // After a rollback, EF Core still believes that its changes were saved.
        lessons.ChangeTracker.Clear();
        await using var transaction = await lessons.Database.BeginTransactionAsync();
        var attempt = await lessons.LoadForUpdateAsync(id);
        if (attempt is null)
        {
            return Results.NotFound();
        }

        // A commit can succeed although its reply is lost. The event is then in the outbox already.
        if (attempt.CompletedAt is not null)
        {
            return attempt.ScorePercent == grade.ScorePercent ? Results.NoContent() : Results.Conflict();
        }

        attempt.Complete(eventId, grade.ScorePercent, completedAt);
        await lessons.SaveChangesAsync();
        await outbox.AddAsync(attempt.ToEvent(), transaction.GetDbTransaction());
        await transaction.CommitAsync();
        return Results.NoContent();
    });
});

app.Run();

record Grade(decimal? ScorePercent);

class LessonsContext(DbContextOptions<LessonsContext> options) : DbContext(options)
{
    public DbSet<Attempt> Attempts => Set<Attempt>();

    // The lock keeps two requests from completing the same attempt.
    public Task<Attempt?> LoadForUpdateAsync(int id) =>
        Attempts.FromSql($"""SELECT * FROM "Attempts" WHERE "Id" = {id} FOR UPDATE""").SingleOrDefaultAsync();
}

class Attempt
{
    public int Id { get; set; }
    public required string Customer { get; set; }
    public required string LearnerId { get; set; }
    public required string LearnerName { get; set; }
    public required string LessonId { get; set; }
    public required string LessonTitle { get; set; }
    public string? EmployeeNumber { get; set; }
    public string? EventId { get; private set; }
    public decimal? ScorePercent { get; private set; }
    public DateTimeOffset? CompletedAt { get; private set; }

    public void Complete(string eventId, decimal? scorePercent, DateTimeOffset completedAt)
    {
        EventId = eventId;
        ScorePercent = scorePercent;
        CompletedAt = completedAt;
    }

    public LessonCompleted ToEvent() => new(
        SubscriptionId: Customer,
        EventId: EventId!,
        new User(LearnerId, LearnerName, Email: "") { ExtUid = EmployeeNumber },
        new Lesson(LessonId, LessonTitle),
        CompletedAt!.Value)
    {
        ScorePercent = ScorePercent,
    };
}

// Saves a lesson attempt and its event in one transaction, using EF Core on PostgreSQL.
// Packages: Webhook.Outbox and Npgsql.EntityFrameworkCore.PostgreSQL.
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;
using Webhook.Messages;
using Webhook.Outbox;

var builder = WebApplication.CreateBuilder(args);
var database = builder.Configuration.GetConnectionString("Lessons");
builder.Services.AddDbContext<LessonsContext>(options => options.UseNpgsql(database));
builder.Services.AddLessonEventSender(builder.Configuration.GetSection("Webhooks").Get<LessonEventSenderOptions>()!);
builder.Services.AddLessonOutbox(() => new NpgsqlConnection(database), options => options.KeepAccepted = TimeSpan.FromDays(2));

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

app.MapPost("/attempts", async (Attempt attempt, LessonsContext lessons, LessonOutbox outbox) =>
{
    await using var transaction = await lessons.Database.BeginTransactionAsync();
    lessons.Add(attempt);
    await lessons.SaveChangesAsync();
    await outbox.AddAsync(attempt.ToEvent(), transaction.GetDbTransaction());
    await transaction.CommitAsync();
    return attempt.Id;
});

app.Run();

class LessonsContext(DbContextOptions<LessonsContext> options) : DbContext(options)
{
    public DbSet<Attempt> Attempts => Set<Attempt>();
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
    public decimal? ScorePercent { get; set; }

    // Whole seconds survive any database, so an event that is rebuilt from this row has the same payload.
    public DateTimeOffset CompletedAt { get; set; } = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    public LessonCompleted ToEvent() => new(
        Customer, $"attempt-{Id}", new User(LearnerId, LearnerName, "") { ExtUid = EmployeeNumber }, new Lesson(LessonId, LessonTitle), CompletedAt)
    {
        ScorePercent = ScorePercent,
    };
}

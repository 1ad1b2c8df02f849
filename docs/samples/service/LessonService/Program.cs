using LessonService;
using Microsoft.Data.Sqlite;
using Webhook.Messages;
using Webhook.Outbox;

var builder = WebApplication.CreateBuilder(args);
var database = builder.Configuration.GetConnectionString("Lessons")!;

var webhooks = builder.Configuration.GetRequiredSection("Webhooks").Get<LessonEventSenderOptions>()!;
builder.Services.AddLessonEventSender(webhooks);
builder.Services.AddLessonOutbox(() => new SqliteConnection(database));

var app = builder.Build();
var outbox = app.Services.GetRequiredService<LessonOutbox>();
await outbox.CreateTableAsync();

var attempts = new AttemptStore(database, outbox);
await attempts.CreateTableAsync();

app.MapPost("/attempts", async (Attempt attempt) => new { id = await attempts.SaveAsync(attempt) });

app.Run();

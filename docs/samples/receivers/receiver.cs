#:sdk Microsoft.NET.Sdk.Web
#:property PublishAot=false
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

var key = Convert.FromBase64String(Environment.GetEnvironmentVariable("WEBHOOK_SECRET")!["whsec_".Length..]);
var app = WebApplication.Create();
app.MapPost("/", async (HttpRequest request) =>
{
    var body = await new StreamReader(request.Body).ReadToEndAsync();
    if (!HasValidSignature(request.Headers, body))
    {
        return Results.StatusCode(401);
    }

    // Store the id, the sequence number and the event here, with await. Skip requests with a webhook-test header.
    // If you already have the id, don't process the event again, but do store the sequence number.
    var (id, sequence) = (request.Headers["webhook-id"], request.Headers["webhook-sequence"]);
    using var json = JsonDocument.Parse(body);
    // Other event types have no lesson, and may have no user.
    var summary = json.RootElement.TryGetProperty("lesson", out var lesson)
        ? $"{json.RootElement.GetProperty("user").GetProperty("name")} completed {lesson.GetProperty("title")}"
        : json.RootElement.GetProperty("type").GetString();
    Console.WriteLine($"#{sequence} {id}: {summary}");
    return Results.NoContent();
});
app.Run("http://localhost:8000");

bool HasValidSignature(IHeaderDictionary headers, string body)
{
    var (id, sentAt) = (headers["webhook-id"], headers["webhook-timestamp"]);
    var hash = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{id}.{sentAt}.{body}"));
    var expected = Encoding.UTF8.GetBytes("v1," + Convert.ToBase64String(hash));
    return long.TryParse(sentAt, out var seconds)
        && Math.Abs(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - seconds) < 300
        && headers["webhook-signature"].ToString().Split(' ').Any(s => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(s), expected));
}

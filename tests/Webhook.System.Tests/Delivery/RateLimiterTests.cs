using Webhook.Tests.Dashboard.Docs;

namespace Webhook.Tests.Delivery;

/// <summary>With its headers on, Flask-Limiter adds <c>Retry-After</c> to every response.</summary>
[Trait("Category", "Gate")]
public sealed class RateLimiterTests
{
    private const string Receiver = """
        from flask import Flask
        from flask_limiter import Limiter

        app = Flask(__name__)
        app.config["RATELIMIT_HEADERS_ENABLED"] = True
        Limiter(lambda: "all", app=app, default_limits=["2 per 10 minutes"], storage_uri="memory://")

        @app.post("/refuses")
        def refuses():
            return "Unknown learner", 422

        @app.post("/crashes")
        def crashes():
            raise KeyError("learner")

        @app.post("/asks")
        def asks():
            return "Maintenance", 500, {"Retry-After": "1800"}

        app.run("localhost", 8000)
        """;

    [Fact]
    public async Task Only_a_reached_limit_and_a_handlers_longer_Retry_After_cause_a_wait()
    {
        await using var receiver = await SampleReceiver.StartAsync("receiver.py", Receiver, "/usr/bin/python3 receiver.py");

        Assert.Equal((422, null), await PostAsync("refuses"));
        Assert.Equal((500, null), await PostAsync("crashes"));
        Assert.Equal((500, 30), await PostAsync("asks"));

        await PostAsync("refuses");
        var (status, minutes) = await PostAsync("refuses");
        Assert.Equal(429, status);
        Assert.InRange(minutes!.Value, 5, 10);

        async Task<(int? Status, int? Minutes)> PostAsync(string path)
        {
            var result = await Posting.PostAsync(new Uri(receiver.Url + path));
            return (result.Status, result.RetryAfter is { } wait ? (int)Math.Round(wait.TotalMinutes) : null);
        }
    }
}

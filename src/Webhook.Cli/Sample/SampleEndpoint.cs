using System.Net.Sockets;

namespace Webhook.Cli.Sample;

/// <summary>A sample endpoint that prints a line for each request. Bodies are personal data, so they are opt-in.</summary>
internal static class SampleEndpoint
{
    public static async Task<int> RunAsync(string listen, int failEvery, bool showsRequests, CancellationToken cancellation)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls(listen);
        builder.Services.AddRoutingCore();
        await using var app = builder.Build();
        var posts = 0;
        app.MapPost("/{**path}", async context =>
        {
            var number = Interlocked.Increment(ref posts);
            var request = showsRequests ? await RequestText.ReadAsync(context.Request, context.RequestAborted) : null;
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            context.Response.StatusCode = failEvery > 0 && number % failEvery == 0
                ? StatusCodes.Status500InternalServerError
                : StatusCodes.Status200OK;
            var summary = TerminalText.Escape(
                $"{DateTimeOffset.UtcNow:O} {context.Request.Path} {context.Request.Headers["webhook-id"]} "
                    + $"{context.Response.StatusCode}");
            // A single write keeps concurrent requests apart.
            Console.WriteLine(request is null ? summary : string.Join(Environment.NewLine, summary, request, ""));
        });
        try
        {
            await app.StartAsync(cancellation);
        }
        catch (Exception e) when (e is IOException or SocketException or FormatException or InvalidOperationException)
        {
            Console.Error.WriteLine($"--listen: {e.Message}");
            return 1;
        }

        Console.WriteLine($"Listening on {app.Urls.Single()}");
        await app.WaitForShutdownAsync(cancellation);
        return 0;
    }
}

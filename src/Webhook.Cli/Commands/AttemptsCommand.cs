using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary><c>subscription attempts ID</c>: lists recent attempts. <c>--follow</c> keeps polling for new attempts.</summary>
internal static class AttemptsCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var follow = new Option<bool>("--follow")
        {
            Description = "Keep printing new attempts until Ctrl+C; with --output json, one per line",
        };
        var command = new Command("attempts", "List recent attempts, newest last") { id, follow };
        command.SetAction((parsed, cancellation) =>
        {
            var path = $"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}/attempts";
            Action<JsonElement> print = ApiConnection.PrintsJson(parsed) ? ConsoleOutput.Json : ConsoleOutput.Attempt;
            return ApiConnection.RunAsync(
                parsed,
                async api =>
                    parsed.GetValue(follow) ? await FollowAsync(api, path, print, cancellation) : await api.GetAsync(path),
                response => OldestFirst(response).ForEach(print));
        });
        return command;
    }

    /// <summary>
    /// Prints new attempts until cancelled. After the first response, a lost connection is treated as a node restart.
    /// </summary>
    private static async Task<JsonElement> FollowAsync(
        ApiConnection api, string path, Action<JsonElement> print, CancellationToken cancellation)
    {
        var known = new HashSet<string>();
        var (hasConnected, isDisconnected) = (false, false);
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                var latest = OldestFirst(await api.GetAsync(path));
                if (known.Count > 0 && latest.Count > 0 && !latest.Exists(attempt => known.Contains(KeyOf(attempt))))
                {
                    Console.Error.WriteLine("Some attempts are not shown, because only the most recent are kept.");
                }

                latest.FindAll(attempt => !known.Contains(KeyOf(attempt))).ForEach(print);
                known = [.. latest.Select(KeyOf)];
                (hasConnected, isDisconnected) = (true, false);
            }
            catch (ApiException e) when (e.IsTemporary)
            {
                // The subscription is moving to another node.
            }
            catch (Exception e) when (hasConnected && e is HttpRequestException or TaskCanceledException)
            {
                if (!isDisconnected)
                {
                    Console.Error.WriteLine("Lost the connection to the node; reconnecting.");
                }

                isDisconnected = true;
            }

            await Task.Delay(PollInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return default;
    }

    private static List<JsonElement> OldestFirst(JsonElement response) =>
        [.. response.GetProperty("attempts").EnumerateArray().Reverse()];

    private static string KeyOf(JsonElement attempt) => $"{attempt.GetProperty("started_at")} {attempt.GetProperty("event_id")}";
}

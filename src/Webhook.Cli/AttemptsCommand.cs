using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary><c>subscription attempts ID</c>: the latest attempts, and with <c>--follow</c> each one as it ends.</summary>
internal static class AttemptsCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var follow = new Option<bool>("--follow")
        {
            Description = "Go on with each attempt as it ends, until Ctrl+C; with --output json a line for each",
        };
        var command = new Command("attempts", "List the latest attempts, the newest last") { id, follow };
        command.SetAction((parsed, cancellation) =>
        {
            var path = $"{ApiPath.OfSubscription(parsed.GetRequiredValue(id))}/attempts";
            Action<JsonElement> print = ApiConnection.PrintsJson(parsed) ? ConsoleOutput.Json : ConsoleOutput.Attempt;
            return ApiConnection.RunAsync(
                parsed,
                async api =>
                    parsed.GetValue(follow) ? await FollowAsync(api, path, print, cancellation) : await api.GetAsync(path),
                answer => OldestFirst(answer).ForEach(print));
        });
        return command;
    }

    /// <summary>
    /// Prints attempts until it is cancelled; nothing is left to print then. Once a node has answered, a lost connection only
    /// means that it restarts.
    /// </summary>
    private static async Task<JsonElement> FollowAsync(
        ApiConnection api, string path, Action<JsonElement> print, CancellationToken cancellation)
    {
        var known = new HashSet<string>();
        var (hasAnswered, isLost) = (false, false);
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                var latest = OldestFirst(await api.GetAsync(path));
                if (known.Count > 0 && latest.Count > 0 && !latest.Exists(attempt => known.Contains(KeyOf(attempt))))
                {
                    Console.Error.WriteLine("There were more attempts than are kept; some are not shown.");
                }

                latest.FindAll(attempt => !known.Contains(KeyOf(attempt))).ForEach(print);
                known = [.. latest.Select(KeyOf)];
                (hasAnswered, isLost) = (true, false);
            }
            catch (ApiException e) when (e.IsTemporary)
            {
                // The subscription moves to another node.
            }
            catch (Exception e) when (hasAnswered && e is HttpRequestException or TaskCanceledException)
            {
                if (!isLost)
                {
                    Console.Error.WriteLine("The node does not answer any more; waiting until it does.");
                }

                isLost = true;
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return default;
    }

    private static List<JsonElement> OldestFirst(JsonElement answer) =>
        [.. answer.GetProperty("attempts").EnumerateArray().Reverse()];

    private static string KeyOf(JsonElement attempt) => $"{attempt.GetProperty("started_at")} {attempt.GetProperty("event_id")}";
}

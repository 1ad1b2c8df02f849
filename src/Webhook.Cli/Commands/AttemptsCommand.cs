using System.CommandLine;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary><c>subscription attempts ID</c>: lists recent or failed attempts. <c>--follow</c> keeps polling.</summary>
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
        var failed = new Option<bool>("--failed")
        {
            Description = "Only attempts that were not delivered, within the retention period (Persistence:Retention)",
        };
        var after = new Option<long?>("--after") { Description = "With --failed: the cursor from the previous page" };
        var limit = new Option<int?>("--limit") { Description = "With --failed: maximum number of results (default: 100)" };
        var command = new Command("attempts", "List the last 20 attempts, or the failed attempts, newest last")
        {
            id, follow, failed, after, limit,
        };
        command.Validators.Add(result =>
        {
            if ((result.GetResult(after) ?? result.GetResult(limit)) is { } paging
                && (result.GetResult(failed) is null or { Implicit: true } || result.GetResult(follow) is { Implicit: false }))
            {
                result.AddError($"{paging.Option.Name} needs --failed, and cannot be combined with --follow.");
            }
        });
        command.SetAction((parsed, cancellation) =>
        {
            var path = $"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}/attempts";
            var onlyFailed = parsed.GetValue(failed);
            if (parsed.GetValue(follow))
            {
                Action<JsonElement> print = ApiConnection.PrintsJson(parsed) ? ConsoleOutput.Json : AttemptOutput.PrintLine;
                return ApiConnection.RunAsync(parsed, api => FollowAsync(api, path, onlyFailed, print, cancellation), PrintLast);
            }

            if (!onlyFailed)
            {
                return ApiConnection.RunAsync(parsed, api => api.GetAsync(path), PrintLast);
            }

            path += ApiPath.Query(parsed, failed, limit);
            return ApiConnection.RunAsync(parsed, api => FindFailedAsync(api, path, parsed.GetValue(after)), PrintFailed);
        });
        return command;
    }

    /// <summary>Skips the empty pages that a search returns when it reaches its time limit.</summary>
    private static async Task<JsonElement> FindFailedAsync(ApiConnection api, string path, long? after)
    {
        var page = await api.GetAsync(after is null ? path : $"{path}&after={after}");
        while (page.GetProperty("next") is { ValueKind: JsonValueKind.Number } next && OldestFirst(page).Count == 0)
        {
            page = await api.GetAsync($"{path}&after={next}");
        }

        return page;
    }

    private static void PrintLast(JsonElement list)
    {
        var attempts = OldestFirst(list);
        attempts.ForEach(AttemptOutput.PrintLine);
        if (attempts.Count == SubscriptionState.MaxRecentAttempts)
        {
            ConsoleOutput.Note($"Only the last {attempts.Count} attempts are shown. For earlier failures, add --failed.");
        }
    }

    private static void PrintFailed(JsonElement page)
    {
        var attempts = OldestFirst(page);
        attempts.ForEach(AttemptOutput.PrintLine);
        if (attempts.Count == 0)
        {
            ConsoleOutput.Note("No failed attempts found. Attempts expire after the retention period (Persistence:Retention).");
        }

        ConsoleOutput.NextPageHint(page, "--after");
    }

    /// <summary>
    /// Prints new attempts until cancelled. After the first response, a lost connection is treated as a node restart.
    /// </summary>
    private static async Task<JsonElement> FollowAsync(
        ApiConnection api, string path, bool onlyFailed, Action<JsonElement> print, CancellationToken cancellation)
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

                latest.FindAll(attempt => !known.Contains(KeyOf(attempt)) && (!onlyFailed || IsFailed(attempt))).ForEach(print);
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

    private static bool IsFailed(JsonElement attempt) => !attempt.GetProperty("outcome").ValueEquals(nameof(Outcome.Delivered));

    private static string KeyOf(JsonElement attempt) => $"{attempt.GetProperty("started_at")} {attempt.GetProperty("event_id")}";
}

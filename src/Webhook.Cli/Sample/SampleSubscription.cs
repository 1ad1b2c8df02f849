using System.CommandLine;

namespace Webhook.Cli.Sample;

/// <summary>Creates the sample sender's subscription.</summary>
internal static class SampleSubscription
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Creates the subscription, retrying until the node is up. Returns null on success, otherwise the node's error.
    /// </summary>
    public static async Task<string?> CreateAsync(
        ParseResult parsed, string id, string callbackUrl, CancellationToken cancellation)
    {
        var url = parsed.GetRequiredValue(CommandLine.Url);
        var lastProblem = "";
        while (true)
        {
            string problem;
            try
            {
                using var api = ApiConnection.From(parsed);
                await api.PutAsync(ApiPath.ForSubscription(id), new { callback_url = callbackUrl });
                return null;
            }
            catch (HttpRequestException e)
            {
                problem = $"Waiting for {url}: {e.Message}";
            }
            catch (ApiException e) when (e.IsTemporary)
            {
                problem = e.Message;
            }
            catch (ApiException e)
            {
                return e.Message;
            }

            if (problem != lastProblem)
            {
                Console.WriteLine(lastProblem = problem);
            }

            await Task.Delay(RetryDelay, cancellation);
        }
    }
}

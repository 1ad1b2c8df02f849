using System.CommandLine;

namespace Webhook.Cli.Sample;

/// <summary>Creates the sample sender's subscription.</summary>
internal static class SampleSubscription
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Null when the subscription is there; else why the node does not take it. Waits for a node that is not up yet.
    /// </summary>
    public static async Task<string?> CreateAsync(
        ParseResult parsed, string id, string callbackUrl, CancellationToken cancellation)
    {
        var url = parsed.GetRequiredValue(CommandLine.Url);
        var said = "";
        while (true)
        {
            string problem;
            try
            {
                using var api = ApiConnection.From(parsed);
                await api.PutAsync(ApiPath.OfSubscription(id), new { callback_url = callbackUrl });
                return null;
            }
            catch (HttpRequestException e)
            {
                problem = $"{url} does not answer yet: {e.Message}";
            }
            catch (ApiException e) when (e.IsTemporary)
            {
                problem = e.Message;
            }
            catch (ApiException e)
            {
                return e.Message;
            }

            if (problem != said)
            {
                Console.WriteLine(said = problem);
            }

            await Task.Delay(Pause, cancellation);
        }
    }
}

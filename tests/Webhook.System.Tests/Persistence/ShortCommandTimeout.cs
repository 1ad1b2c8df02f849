using Npgsql;

namespace Webhook.Tests.Persistence;

/// <summary>
/// Tests shorten the command timeout so that a failing statement gives up early. That leaves a try as little as one second to
/// connect, so a busy machine can time out before the server has responded.
/// </summary>
internal static class ShortCommandTimeout
{
    private const int MaxTries = 5;

    /// <summary>Repeats a statement only if the client timed out. Any other outcome is final.</summary>
    public static async Task UntilResponseAsync(Func<Task> statement)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await statement();
                return;
            }
            catch (Exception e) when (tries < MaxTries && IsTimeout(e))
            {
                // The next try gets the whole timeout again.
            }
        }
    }

    private static bool IsTimeout(Exception e) => e is TimeoutException or NpgsqlException { InnerException: TimeoutException };
}

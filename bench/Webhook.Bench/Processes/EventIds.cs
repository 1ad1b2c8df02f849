using System.Globalization;

namespace Webhook.Bench.Processes;

/// <summary>How events and subscriptions are named by their number.</summary>
internal static class EventIds
{
    private const string UuidPrefix = "be9c4000-0000-4000-8000-";

    /// <summary>A UUID, as most senders use, whose last twelve digits are the number.</summary>
    public static string Of(long number) => string.Create(CultureInfo.InvariantCulture, $"{UuidPrefix}{number:D12}");

    /// <summary>The number of an event; null for other ids, such as those of tests.</summary>
    public static long? Number(ReadOnlySpan<char> eventId) =>
        eventId.StartsWith(UuidPrefix, StringComparison.Ordinal)
        && long.TryParse(eventId[UuidPrefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    public static string Subscription(long number) => string.Create(CultureInfo.InvariantCulture, $"customer-{number}");
}

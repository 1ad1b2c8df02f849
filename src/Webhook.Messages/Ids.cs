namespace Webhook.Messages;

/// <summary>Validates subscription ids and event ids.</summary>
public static class Ids
{
    /// <summary>
    /// The id of the built-in subscription through which the cluster notifies operators. It is not a valid customer subscription
    /// id.
    /// </summary>
    public const string Operations = "_operations";

    /// <summary>The name of an actor in each of Akka's shards. A subscription cannot have the same name.</summary>
    internal const string ShardStore = "RememberEntitiesStore";

    /// <summary>Validates a customer's subscription id. Returns an error message, or null if the id is valid.</summary>
    public static string? CheckSubscriptionId(string? id) => id switch
    {
        Operations =>
            "This id is reserved for operator notifications and accepts no lesson events. Use a customer's subscription id.",
        ShardStore => "This id is reserved by Akka.NET. Choose another subscription id.",
        _ => Check(id, "._-", allowLeading: false),
    };

    /// <summary>Like <see cref="CheckSubscriptionId"/>, but also allows <see cref="Operations"/>.</summary>
    internal static string? CheckAnySubscriptionId(string? id) => id == Operations ? null : CheckSubscriptionId(id);

    internal static string? CheckOutboxId(string? id) => Check(id, "._-", allowLeading: false);

    internal static string? CheckCustomerId(string? id) => Check(id, "._-", allowLeading: false);

    /// <summary>Validates an event id. Returns an error message, or null if the id is valid.</summary>
    public static string? CheckEventId(string? id) => Check(id, "_:-", allowLeading: true);

    private static string? Check(string? id, string punctuation, bool allowLeading)
    {
        if (string.IsNullOrEmpty(id))
        {
            return $"The id is missing or empty. {FormatHint(punctuation, allowLeading)}";
        }

        if (id.Length > Limits.IdLength)
        {
            return $"The id has {id.Length} characters. {FormatHint(punctuation, allowLeading)}";
        }

        for (var i = 0; i < id.Length; i++)
        {
            var isPunctuation = punctuation.Contains(id[i], StringComparison.Ordinal);
            if (!char.IsAsciiLetterOrDigit(id[i]) && !isPunctuation)
            {
                return $"Character {i + 1} (U+{(int)id[i]:X4}) is not allowed. {FormatHint(punctuation, allowLeading)}";
            }

            if (i == 0 && isPunctuation && !allowLeading)
            {
                return $"The id starts with punctuation. {FormatHint(punctuation, allowLeading)}";
            }
        }

        return null;
    }

    private static string FormatHint(string punctuation, bool allowLeading) =>
        $"Use 1 to {Limits.IdLength} characters of A-Z a-z "
            + $"0-9 {string.Join(' ', punctuation.ToCharArray())}{(allowLeading ? "" : ", starting with a letter or digit")}.";
}

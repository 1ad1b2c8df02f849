using System.Buffers;
using System.Text;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Rules out records by searching their bytes, which is much cheaper than deserializing them. It searches only for ASCII
/// characters that stored JSON never escapes.
/// </summary>
internal sealed class RecordFilter(SearchValues<string> texts)
{
    /// <summary>Marks the payload copy in a late delivery's record. That copy is base64, so it cannot be searched.</summary>
    public const string LatePayload = "\"late\":";

    /// <summary>Marks an acceptance that has the hash of its learner instead of its payload.</summary>
    public const string HashedLearner = "\"learner_hash\":";

    /// <summary>Matches every record that mentions one of <paramref name="eventIds"/>.</summary>
    public static RecordFilter ForEvents(IEnumerable<string> eventIds) =>
        new(SearchValues.Create([.. eventIds.Select(id => $"\"{id}\"")], StringComparison.Ordinal));

    /// <summary>Matches every record that contains the learner's email address or id.</summary>
    public static RecordFilter ForLearner(LearnerKey learner) =>
        new(SearchValues.Create([.. TextsOf(learner), LatePayload, HashedLearner], StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns one or two lower-case ASCII texts. Each of the learner's payloads contains one, in any case.</summary>
    public static IEnumerable<string> TextsOf(LearnerKey learner) =>
        // The unescaped parts of the normal spelling occur in every other spelling.
        new[] { learner.Email is null ? null : AddressSpelling.Normalize(learner.Email), learner.Id }.OfType<string>()
            .Select(text => LongestUnescapedPart(text).ToLowerInvariant()).Distinct(StringComparer.Ordinal);

    /// <summary>Whether the record needs a closer look. Summaries and drops always do, because they hold hashes.</summary>
    public bool MayMatch(JournalRow row) =>
        row.Manifest == JournalRecords.EventDropped || JournalRecords.Summaries.Contains(row.Manifest) || IsIn(row.Message);

    /// <summary>Whether a record or a payload has one of the texts.</summary>
    public bool IsIn(ReadOnlySpan<byte> bytes)
    {
        var buffer = ArrayPool<char>.Shared.Rent(bytes.Length);
        var isFound = buffer.AsSpan(0, Encoding.Latin1.GetChars(bytes, buffer)).ContainsAny(texts);
        ArrayPool<char>.Shared.Return(buffer);
        return isFound;
    }

    public static bool IsNeverEscaped(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '@';

    /// <summary>An empty result matches every record.</summary>
    private static string LongestUnescapedPart(string text) =>
        string.Concat(text.Select(c => IsNeverEscaped(c) ? c : ' ')).Split(' ').MaxBy(part => part.Length)!;
}

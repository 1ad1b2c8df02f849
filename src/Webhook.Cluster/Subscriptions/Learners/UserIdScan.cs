using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// The part of a cursor that says which user ids a subscription has been searched for. The next request cannot read them from
/// the journal again, because an erasure deletes their payloads page by page.
/// </summary>
/// <param name="Ids">The ids.</param>
/// <param name="Next">The record at which the scan continues; 0 if it has finished.</param>
internal sealed record UserIdScan(IReadOnlyList<KnownUserId> Ids, long Next = 0)
{
    /// <summary>A cursor must fit into a request and a command line.</summary>
    private const int MaxLength = 8_000;

    public bool FitsInCursor => ToString().Length <= MaxLength;

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null for invalid text.</summary>
    public static UserIdScan? Parse(string text)
    {
        if (text.Split('.') is not [var nextText, .. { Length: > 0 } parts]
            || !long.TryParse(nextText, NumberStyles.None, CultureInfo.InvariantCulture, out var next)
            || !parts.All(part => part is ['c' or 'f', _, ..] && Base64Url.IsValid(part.AsSpan(1))))
        {
            return null;
        }

        var ids = parts.Select(part =>
            new KnownUserId(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(part.AsSpan(1))), IsFormer: part[0] == 'f'));
        return new UserIdScan([.. ids], next);
    }

    public override string ToString() =>
        Next.ToString(CultureInfo.InvariantCulture)
        + string.Concat(Ids.Select(id => (id.IsFormer ? ".f" : ".c") + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(id.Id))));
}

/// <summary>The <c>user.id</c> of a payload that has the learner's email address.</summary>
/// <param name="Id">The id as it is stored.</param>
/// <param name="IsFormer">
/// Whether the payload is from before the current generation, when the subscription may have been another customer's. Earlier
/// generations count as one, because the records that separated them expire.
/// </param>
internal sealed record KnownUserId(string Id, bool IsFormer);

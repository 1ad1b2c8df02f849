namespace Webhook.Messages;

/// <summary>The learner of a rejected event. Nodes store only keyed hashes of these values.</summary>
/// <param name="Email">The payload's <c>user.email</c>; null if it cannot be read.</param>
/// <param name="Id">The payload's <c>user.id</c>; null if it cannot be read.</param>
internal sealed record RejectedLearner(string? Email, string? Id)
{
    /// <summary>Longer than any email address, and short enough to bound reports and buffers.</summary>
    private const int MaxLength = 1_024;

    public string? Email { get; } = Email?.Length is > 0 and <= MaxLength ? Email : null;

    public string? Id { get; } = Id?.Length is > 0 and <= MaxLength ? Id : null;

    /// <summary>Returns null if neither value was found.</summary>
    public static RejectedLearner? Read(ReadOnlyMemory<byte> payload) =>
        LenientFields.Read(payload, "user"u8, "email"u8, "id"u8) is var (email, id) && (email ?? id) is not null
            ? new RejectedLearner(email, id)
            : null;

    /// <summary>Keeps personal data out of logs.</summary>
    public override string ToString() => nameof(RejectedLearner);
}

namespace Webhook.Messages;

/// <summary>Recognizes a learner's payloads as the cluster's learner search does, so that an outbox can erase them.</summary>
public sealed class LearnerFilter
{
    private readonly string? _email;
    private readonly string? _id;

    /// <summary>Creates a filter for the payloads that have the email address or the id. Blank values are ignored.</summary>
    /// <param name="email">The address in any case, also as pasted, such as <c>Ann &lt;ann@example.com&gt;</c>.</param>
    /// <param name="id">The learner's <see cref="User.Id"/>, which is case-sensitive.</param>
    /// <exception cref="ArgumentException">Both are blank, or <paramref name="email"/> is not one address.</exception>
    public LearnerFilter(string? email, string? id)
    {
        if (Trim(email) is { } pasted)
        {
            _email = PastedText.FindAddresses(pasted) is [var address]
                ? Trim(address)
                : throw new ArgumentException("Expected one email address. Pass a learner's id as id.", nameof(email));
        }

        _id = Trim(id);
        if (_email is null && _id is null)
        {
            throw new ArgumentException("Expected the learner's email address or id.", nameof(email));
        }
    }

    /// <summary>Whether the payloads that have the email address in their <c>data</c> match too.</summary>
    public bool WithMentions { get; init; }

    /// <summary>Returns a payload's <c>user.id</c> if it has no email address; otherwise null.</summary>
    public static string? ReadIdWithoutAddress(ReadOnlyMemory<byte> payload) => ReadUser(payload) is (null, var id) ? id : null;

    /// <summary>Whether an erasure of this learner deletes the payload, which may be invalid or truncated.</summary>
    public bool Matches(ReadOnlyMemory<byte> payload)
    {
        var (email, id) = ReadUser(payload);
        return IsOwn(email) || (_id is not null && _id == id) || (WithMentions && IsMentionedIn(payload));
    }

    /// <summary>Whether a string in the payload's <c>data</c> has the email address, other than in a longer address.</summary>
    public bool IsMentionedIn(ReadOnlyMemory<byte> payload) =>
        _email is not null && LenientFields.ReadDataTexts(payload).Exists(text => AddressMentions.IsIn(text, _email));

    /// <summary>Returns a payload's <c>user.id</c> if it has this learner's email address; otherwise null.</summary>
    public string? ReadIdWithAddress(ReadOnlyMemory<byte> payload) =>
        ReadUser(payload) is var (email, id) && IsOwn(email) ? id : null;

    private static (string? Email, string? Id) ReadUser(ReadOnlyMemory<byte> payload)
    {
        // The whole payload is read, because the learner's fields may follow a huge value.
        var (email, id) = LenientFields.Read(payload, "user"u8, "email"u8, "id"u8, maxBytes: int.MaxValue);
        return (Trim(email), Trim(id));
    }

    private bool IsOwn(string? email) => _email is not null && email is not null && AddressSpelling.AreSame(_email, email);

    private static string? Trim(string? text) => PastedText.Trim(text ?? "") is { Length: > 0 } trimmed ? trimmed : null;
}

using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Identifies a learner by email address or id.</summary>
/// <param name="Email">The email address, compared in any case and spelling.</param>
/// <param name="Id">The id, compared case-sensitively.</param>
public sealed record LearnerKey(string? Email, string? Id)
{
    /// <summary>The email address, trimmed of invisible characters.</summary>
    public string? Email { get; init; } = Email is null ? null : InvisibleCharacters.Trim(Email);

    /// <summary>The id, trimmed of invisible characters.</summary>
    public string? Id { get; init; } = Id is null ? null : InvisibleCharacters.Trim(Id);

    /// <inheritdoc cref="PastedText.FindAddresses"/>
    public static IReadOnlyList<string> FindAddresses(string text) => PastedText.FindAddresses(text);

    /// <summary>This learner with each spelling of the address, since a stored hash matches only the sender's spelling.</summary>
    public IEnumerable<LearnerKey> ListSpellings() =>
        Email is null ? [this] : AddressSpelling.ListAll(Email).Select(email => this with { Email = email });

    /// <summary>Whether a payload is about this learner.</summary>
    public bool IsIn(ReadOnlyMemory<byte> payload) =>
        EventFields.FromPayload(payload) is { Learner: { } learner, UserId: var id } && Matches(new(learner.Email, id));

    /// <summary>
    /// Whether a text, such as a response body, contains the learner's complete email address and not just a longer address that
    /// includes it. Ids are too short to search for reliably.
    /// </summary>
    public bool IsMentioned(string? text)
    {
        if (Email?.Contains('@') != true || text is null)
        {
            return false;
        }

        var email = AddressSpelling.Normalize(Email);
        text = AddressSpelling.Normalize(text);
        for (var at = 0; (at = text.IndexOf(email, at, StringComparison.OrdinalIgnoreCase)) >= 0; at++)
        {
            var end = at + email.Length;
            if ((at == 0 || !IsInAddress(text[at - 1]))
                && (
                    end == text.Length
                    || !IsInAddress(text[end])
                    || (text[end] == '.' && (end + 1 == text.Length || !IsInAddress(text[end + 1])))))
            {
                return true;
            }
        }

        return false;

        static bool IsInAddress(char c) => char.IsLetterOrDigit(c) || c is '.' or '-' or '_' or '+';
    }

    /// <summary>Keeps personal data out of logs.</summary>
    public override string ToString() => nameof(LearnerKey);

    private bool Matches(LearnerKey stored) =>
        (!string.IsNullOrEmpty(Email) && AddressSpelling.AreSame(Email, stored.Email!))
        || (!string.IsNullOrEmpty(Id) && Id == stored.Id);
}

namespace Webhook.Domain;

/// <summary>Identifies a learner by e-mail address or id.</summary>
/// <param name="Email">The e-mail address, in upper or lower case.</param>
/// <param name="Id">The id; upper and lower case make a difference.</param>
public sealed record LearnerKey(string? Email, string? Id)
{
    /// <summary>The e-mail address, without invisible characters at its ends.</summary>
    public string? Email { get; init; } = Email is null ? null : InvisibleCharacters.Trim(Email);

    /// <summary>The id, without invisible characters at its ends.</summary>
    public string? Id { get; init; } = Id is null ? null : InvisibleCharacters.Trim(Id);

    /// <summary>Whether a payload is about this learner.</summary>
    public bool IsIn(ReadOnlyMemory<byte> payload) =>
        Learner.FieldsIn(payload) is var (_, email, id)
        && (IsSame(email, Email, StringComparison.OrdinalIgnoreCase) || IsSame(id, Id, StringComparison.Ordinal));

    /// <summary>
    /// Whether a text, such as what an endpoint answered, has the learner's address, and not only as a part of another one. Ids
    /// are too short to tell.
    /// </summary>
    public bool IsMentioned(string? text)
    {
        if (Email?.Contains('@') != true || text is null)
        {
            return false;
        }

        for (var at = 0; (at = text.IndexOf(Email, at, StringComparison.OrdinalIgnoreCase)) >= 0; at++)
        {
            var end = at + Email.Length;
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

    /// <summary>Keeps the person out of what is printed.</summary>
    public override string ToString() => nameof(LearnerKey);

    /// <summary>Payloads are kept as they came, with a blank that slipped in at an end.</summary>
    private static bool IsSame(string found, string? wanted, StringComparison comparison) =>
        !string.IsNullOrEmpty(wanted) && InvisibleCharacters.Trim(found).Equals(wanted, comparison);
}

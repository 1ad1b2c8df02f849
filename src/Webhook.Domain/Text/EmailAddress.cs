using System.Net.Mail;
using System.Text;

namespace Webhook.Domain;

/// <summary>Validates email addresses for all inputs.</summary>
public static class EmailAddress
{
    private const int MaxLength = 254;

    /// <summary>Whether <paramref name="text"/> is exactly one email address, without a display name.</summary>
    public static bool IsValid(string text) => Parse(text)?.Address == text && !text.Contains(' ');

    /// <summary>Parses <c>ann@example.com</c> or <c>Ann &lt;ann@example.com&gt;</c>. Returns null for anything else.</summary>
    public static MailAddress? Parse(string text) =>
        InvisibleCharacters.Find(text, new Rune(' ')) is null
        && MailAddress.TryCreate(text, out var mail)
        && mail.Address.Length <= MaxLength
        // Given several addresses, MailAddress treats all but the last as the display name.
        && !mail.DisplayName.Contains('@')
        // MailAddress accepts a trailing dot, but mail servers do not.
        && !mail.User.EndsWith('.')
        && !mail.Host.EndsWith('.')
            ? mail
            : null;
}

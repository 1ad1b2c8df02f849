using System.Net.Mail;
using System.Text;
using MimeKit;
using MimeKit.Utils;

namespace Webhook.Domain;

/// <summary>Validates email addresses for all inputs.</summary>
public static class EmailAddress
{
    private const int MaxLength = 254;

    /// <summary>Whether <paramref name="text"/> is exactly one email address, without a display name.</summary>
    public static bool IsValid(string text) => Parse(text)?.Address == text && !text.Contains(' ');

    /// <summary>Parses <c>ann@example.com</c> or <c>Ann &lt;ann@example.com&gt;</c>. Returns null for anything else.</summary>
    public static MailAddress? Parse(string text) => ParseSyntax(text) is { } mail && CanBeSentTo(mail.Address) ? mail : null;

    /// <summary>Whether <paramref name="text"/> has the form of an address, but characters that SMTP cannot carry.</summary>
    internal static bool HasUnsupportedCharacters(string text) => ParseSyntax(text)?.Address == text && !CanBeSentTo(text);

    private static MailAddress? ParseSyntax(string text) =>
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

    /// <summary>The checks that MailKit applies before it sends an email. It throws if either fails.</summary>
    private static bool CanBeSentTo(string address) =>
        MailboxAddress.TryParse(address, out var mailbox)
        && (!mailbox.IsInternational || SmtpUtf8AddressValidator.IsValid(mailbox));
}

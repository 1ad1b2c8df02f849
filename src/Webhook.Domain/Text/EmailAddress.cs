using System.Net.Mail;
using System.Text;

namespace Webhook.Domain;

/// <summary>What counts as an e-mail address, wherever one is entered.</summary>
public static class EmailAddress
{
    private const int Longest = 254;

    /// <summary>Whether <paramref name="text"/> is one address and nothing else.</summary>
    public static bool Is(string text) => Read(text)?.Address == text && !text.Contains(' ');

    /// <summary>
    /// Name and address of <c>ann@example.com</c> or <c>Ann &lt;ann@example.com&gt;</c>; null when it is something else.
    /// </summary>
    public static MailAddress? Read(string text) =>
        InvisibleCharacters.Find(text, new Rune(' ')) is null
        && MailAddress.TryCreate(text, out var mail)
        && mail.Address.Length <= Longest
        // Of several addresses the runtime takes all but the last for a name.
        && !mail.DisplayName.Contains('@')
        // The runtime takes these, and mail servers do not.
        && !mail.User.EndsWith('.')
        && !mail.Host.EndsWith('.')
            ? mail
            : null;
}

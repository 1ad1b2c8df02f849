using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Classifies an SMTP rejection as being about the recipient, or about the sender or this node. Uses the RFC 3463 enhanced status
/// code if there is one, and keywords otherwise.
/// </summary>
internal static partial class SmtpResponse
{
    /// <summary>Whether <paramref name="response"/> is about the recipient.</summary>
    /// <param name="response">The SMTP response.</param>
    /// <param name="isRcptResponse">True if the server responded to RCPT TO, false if it responded to the message data.</param>
    public static bool IsAboutRecipient(string response, bool isRcptResponse)
    {
        var code = Code().Match(response);
        return (NumberOf(code.Groups[1]), NumberOf(code.Groups[2])) switch
        {
            (1, 7 or 8) => false,
            // The enhanced status code is missing or generic, so fall back to keywords.
            (0, _) or (1, 0) => isRcptResponse && !SenderWords().IsMatch(response),
            // Bad destination address, or non-ASCII address not permitted.
            (1, 1 or 2 or 3 or 4 or 6 or 10) or (6, 7) => true,
            // Another address, mailbox or routing problem. After the message data, Microsoft 365 uses such codes for the sender.
            (1 or 2 or 4, _) => isRcptResponse,
            _ => false,
        };
    }

    private static int NumberOf(Group digits) =>
        digits.Success ? int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(@"(?<![\d.])[45]\.(\d{1,3})\.(\d{1,3})(?!\.?\d)")]
    private static partial Regex Code();

    [GeneratedRegex("relay|sender|authenti|not verified|rcpthosts", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SenderWords();
}

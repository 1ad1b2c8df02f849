using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Reads the RFC 3463 enhanced status code of an SMTP rejection. Nothing else shows who is at fault: a server may respond to
/// RCPT TO with a bare 550 both for an unknown recipient and for a sender that is over its limit.
/// </summary>
internal static partial class SmtpResponse
{
    /// <summary>Whether the code in <paramref name="response"/> blames the recipient.</summary>
    /// <param name="response">The SMTP response, on one line.</param>
    /// <param name="isRcptResponse">True if the server responded to RCPT TO, false if it responded to the message data.</param>
    public static bool IsAboutRecipient(string response, bool isRcptResponse) => ParseCode(response) switch
    {
        // Bad destination address, or non-ASCII address not permitted.
        (_, 1, 1 or 3 or 4 or 6 or 10) or (_, 6, 7) => true,
        // Bad destination system. Stalwart uses the permanent code when it refuses to relay for the sender.
        (4, 1, 2) => true,
        // A mailbox problem. After the message data, Microsoft 365 uses these codes for the sender's mailbox.
        (_, 2, _) => isRcptResponse,
        _ => false,
    };

    public static bool IsAboutSenderAddress(string response) => ParseCode(response) is (_, 1, 7 or 8);

    private static (int Class, int Subject, int Detail)? ParseCode(string response)
    {
        var code = Code().Match(response);
        return code.Success ? (Number("class"), Number("subject"), Number("detail")) : null;

        int Number(string group) => int.Parse(code.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// The code follows the status, or ends the response in qmail's form <c>(#5.1.1)</c>. A code elsewhere may be quoted from
    /// another server, as when Exim fails to verify the sender.
    /// </summary>
    [GeneratedRegex(
        @"(?:^[0-9]{3}[ -]#?|\(#(?=[0-9.]+\)$))(?<class>[45])\.(?<subject>[0-9]{1,3})\.(?<detail>[0-9]{1,3})(?!\.?[0-9])")]
    private static partial Regex Code();
}

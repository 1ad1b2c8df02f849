using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Renders an event's POST as a curl or PowerShell command. The command sends the same request as a delivery, so firewalls and
/// servers treat both alike. Receivers accept its signature for about five minutes.
/// </summary>
internal sealed class PostCommand
{
    /// <summary>Replaces the values of secret headers, which are never shown.</summary>
    public const string Placeholder = "<your value>";

    /// <summary>
    /// Matches characters that terminals and editors interpret or hide. In JSON they occur only in strings, so they can be
    /// escaped.
    /// </summary>
    private static readonly Regex Invisible = new(
        @"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\u200d]]",
        RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

    /// <summary>Matches the characters that end a PowerShell string, which include typographic single quotes.</summary>
    private static readonly Regex PowerShellQuote = new("['\u2018-\u201b]", RegexOptions.NonBacktracking);

    private readonly string _url;
    private readonly string _contentType;
    private readonly List<(string Name, string Value)> _headers;
    private readonly string _body;

    /// <summary>Prepares the commands for an event.</summary>
    /// <param name="callbackUrl">The callback URL as registered.</param>
    /// <param name="secretHeaders">The names of the headers that the customer configured.</param>
    /// <param name="secrets">The decrypted signing secrets; empty for an unsigned request.</param>
    /// <param name="eventId">The event's id.</param>
    /// <param name="sequence">The values of <c>webhook-sequence</c> and <c>webhook-complete-until</c>.</param>
    /// <param name="payload">The JSON body.</param>
    /// <param name="now">The time for <c>webhook-timestamp</c>.</param>
    public PostCommand(
        string callbackUrl, IEnumerable<string> secretHeaders, IReadOnlyList<Secret> secrets, string eventId,
        (long Number, long CompleteUntil) sequence, string payload, DateTimeOffset now)
    {
        // Use the URL as a delivery sends it, with an ASCII host name that any client can resolve.
        var target = RequestTarget.From(new Uri(callbackUrl));
        _url = $"{target.Scheme}://{target.Authority}{target.PathAndQuery}";
        var sent = PostBody.Encode(Encoding.UTF8.GetBytes(payload));
        _contentType = PostBody.TypeOf(sent.Span);
        _body = Invisible.Replace(Encoding.UTF8.GetString(sent.Span), match =>
            string.Create(CultureInfo.InvariantCulture, $"\\u{(int)match.ValueSpan[0]:x4}"));
        var seconds = now.ToUnixTimeSeconds();
        _headers =
        [
            ("Accept", WebhookHttpClient.Accepted),
            .. secretHeaders.Select(name => (name, Placeholder)),
            ("webhook-id", eventId),
            ("webhook-timestamp", seconds.ToString(CultureInfo.InvariantCulture)),
            ("webhook-sequence", sequence.Number.ToString(CultureInfo.InvariantCulture)),
            ("webhook-complete-until", sequence.CompleteUntil.ToString(CultureInfo.InvariantCulture)),
        ];
        if (secrets.Count > 0)
        {
            _headers.Add(
                ("webhook-signature", WebhookSignature.Sign(secrets, eventId, seconds, Encoding.UTF8.GetBytes(_body))));
        }
    }

    public bool HasClientCertificate { get; init; }

    public bool HasTrustedCa { get; init; }

    /// <summary>The command for a POSIX shell. Globbing and path normalization are off, so the URL is sent unchanged.</summary>
    public string Curl => string.Join(
        " \\\n  ",
        [
            $"curl -X POST -i -g --path-as-is {Quote(_url)}",
            "--http1.1",
            .. OnlyIf(HasClientCertificate, "--cert '<your certificate file>' --key '<your key file>'"),
            .. OnlyIf(HasTrustedCa, "--cacert '<your CA file>'"),
            $"-H {Quote($"Content-Type: {_contentType}")}",
            $"-H {Quote($"User-Agent: {WebhookHttpClient.UserAgent}")}",
            .. _headers.Select(header => $"-H {Quote($"{header.Name}: {header.Value}")}"),
            $"--data-binary {Quote(_body)}",
        ]);

    /// <summary>The command for PowerShell, including Windows PowerShell. It has no option for a trusted CA.</summary>
    public string PowerShell => string.Join(
        " `\n  ",
        [
            $"Invoke-WebRequest -UseBasicParsing -Method Post -MaximumRedirection 0 -Uri {QuoteForPowerShell(_url)}",
            .. OnlyIf(HasClientCertificate, "-Certificate (Get-PfxCertificate '<your .pfx file>')"),
            $"-ContentType {QuoteForPowerShell(_contentType)}",
            $"-UserAgent {QuoteForPowerShell(WebhookHttpClient.UserAgent)}",
            $"-Headers @{{ {string.Join(
                "; ", _headers.Select(h => $"{QuoteForPowerShell(h.Name)} = {QuoteForPowerShell(h.Value)}"))} }}",
            // Pass a non-ASCII body as bytes, or PowerShell would choose its own encoding.
            Ascii.IsValid(_body)
                ? $"-Body {QuoteForPowerShell(_body)}"
                : $"-Body ([Text.Encoding]::UTF8.GetBytes({QuoteForPowerShell(_body)}))",
        ]);

    private static string[] OnlyIf(bool applies, string option) => applies ? [option] : [];

    private static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private static string QuoteForPowerShell(string text) => $"'{PowerShellQuote.Replace(text, "$0$0")}'";
}

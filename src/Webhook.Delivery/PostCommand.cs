using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// The POST of an event as a command that people run. It makes the same request, so that a firewall or a server treats it alike.
/// Receivers take its signature for about five minutes.
/// </summary>
internal sealed class PostCommand
{
    /// <summary>Stands for the value of a secret header, which nobody is shown.</summary>
    public const string Placeholder = "<your value>";

    /// <summary>
    /// Characters that a terminal or an editor takes as commands, or does not show. In JSON they stand in texts only, where they
    /// can be escaped.
    /// </summary>
    private static readonly Regex Invisible = new(
        @"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\u200d]]",
        RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

    /// <summary>What ends a text in PowerShell, which takes typographic quotes for plain ones.</summary>
    private static readonly Regex PowerShellQuote = new("['\u2018-\u201b]", RegexOptions.NonBacktracking);

    private readonly string _url;
    private readonly string _contentType;
    private readonly List<(string Name, string Value)> _headers;
    private readonly string _body;

    /// <summary>The commands for an event.</summary>
    /// <param name="callbackUrl">The endpoint, as it was registered.</param>
    /// <param name="secretHeaders">Names of the headers that the customer set.</param>
    /// <param name="secrets">What to sign with, in clear; none for no signature.</param>
    /// <param name="eventId">The event.</param>
    /// <param name="sequence">Its number, and up to which one all are complete.</param>
    /// <param name="payload">Its JSON.</param>
    /// <param name="now">When it is sent, UTC.</param>
    public PostCommand(
        string callbackUrl, IEnumerable<string> secretHeaders, IReadOnlyList<Secret> secrets, string eventId,
        (long Number, long CompleteUntil) sequence, string payload, DateTimeOffset now)
    {
        // With what is sent of the URL, and with a host name that every program looks up.
        var target = RequestTarget.Of(new Uri(callbackUrl));
        _url = $"{target.Scheme}://{target.Authority}{target.PathAndQuery}";
        var sent = PostBody.Of(Encoding.UTF8.GetBytes(payload));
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

    /// <summary>For a POSIX shell. The URL goes as it is: brackets are no ranges, and "/../" stays.</summary>
    public string Curl => string.Join(
        " \\\n  ",
        [
            $"curl -X POST -i -g --path-as-is {Quote(_url)}",
            "--http1.1",
            $"-H {Quote($"Content-Type: {_contentType}")}",
            $"-H {Quote($"User-Agent: {WebhookHttpClient.UserAgent}")}",
            .. _headers.Select(header => $"-H {Quote($"{header.Name}: {header.Value}")}"),
            $"--data-binary {Quote(_body)}",
        ]);

    /// <summary>For PowerShell, also that of Windows.</summary>
    public string PowerShell => string.Join(
        " `\n  ",
        $"Invoke-WebRequest -UseBasicParsing -Method Post -MaximumRedirection 0 -Uri {QuoteForPowerShell(_url)}",
        $"-ContentType {QuoteForPowerShell(_contentType)}",
        $"-UserAgent {QuoteForPowerShell(WebhookHttpClient.UserAgent)}",
        $"-Headers @{{ {string.Join(
            "; ", _headers.Select(h => $"{QuoteForPowerShell(h.Name)} = {QuoteForPowerShell(h.Value)}"))} }}",
        // It would send other letters in a character set of its own.
        Ascii.IsValid(_body)
            ? $"-Body {QuoteForPowerShell(_body)}"
            : $"-Body ([Text.Encoding]::UTF8.GetBytes({QuoteForPowerShell(_body)}))");

    private static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private static string QuoteForPowerShell(string text) => $"'{PowerShellQuote.Replace(text, "$0$0")}'";
}

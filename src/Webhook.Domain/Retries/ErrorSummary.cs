using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>
/// Decides how much of an error is free of learners' data. That part is what logs, traces, notifications, the subscription list
/// and readers get, and what an erasure keeps.
/// </summary>
public static partial class ErrorSummary
{
    private static readonly string[] Headlines =
    [
        "Blocked", ErrorPhrase.ConnectionClosed, "Connection failed", "Connection refused", "Connection timed out",
        "DNS lookup failed", "Host unreachable", "Invalid HTTP response", "OAuth token request failed",
        "Request failed unexpectedly", "Secret cannot be decrypted", "Some events were not delivered", "Timed out",
        "Transformation failed",
    ];

    // old data: 0.5
    [GeneratedRegex("^(?:HTTP|The endpoint answered) ([0-9]{3})")]
    private static partial Regex Status { get; }

    /// <summary>
    /// Returns the whole <paramref name="error"/> if every version writes its kind in our own words. Any other error may quote a
    /// response or a library, and is replaced by a fixed headline. So is an error that is stored without its kind, except a
    /// firewall's challenge.
    /// </summary>
    public static string? From(string? error, ErrorKind kind = ErrorKind.Other) =>
        error is null || IsInOwnWords(kind) || FirewallChallenge.IsError(error) ? error : $"{HeadlineFor(error)}.";

    private static bool IsInOwnWords(ErrorKind kind) =>
        kind is ErrorKind.PlainHttp or ErrorKind.ReservedAddress or ErrorKind.UndecryptableSecret or ErrorKind.UnknownHost
            or ErrorKind.NoNameServer or ErrorKind.NodeFault or ErrorKind.NoResponse or ErrorKind.Transformation
            or ErrorKind.UnselectedType;

    /// <summary>Selects a headline by how the error starts. No text is copied, so unknown wording reveals nothing.</summary>
    private static string HeadlineFor(string error) =>
        Status.Match(error) is { Success: true } status
            ? HttpStatusText.Describe(int.Parse(status.Groups[1].ValueSpan, CultureInfo.InvariantCulture))
        : error.StartsWith("Proxy", StringComparison.Ordinal) ? "Proxy connection failed"
        : error.StartsWith(ErrorPhrase.TlsCertificate, StringComparison.Ordinal) ? $"{ErrorPhrase.TlsCertificate} is invalid"
        : error.StartsWith("TLS", StringComparison.Ordinal) ? "TLS handshake failed"
        : Array.Find(Headlines, headline => error.StartsWith(headline, StringComparison.Ordinal)) ?? "Delivery failed";
}

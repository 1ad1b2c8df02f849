namespace Webhook.Domain;

/// <summary>What went over the connection in a test: for people, without secrets.</summary>
/// <param name="Request">The request as it was sent; null when no connection stood.</param>
/// <param name="Response">The answer; null when none came.</param>
public sealed record HttpTranscript(HttpMessageText? Request, HttpMessageText? Response);

/// <summary>A request or an answer as text.</summary>
/// <param name="StartLine">The request line or the status line.</param>
/// <param name="Headers">In their order; the values of secret ones are masked.</param>
/// <param name="Body">Its begin.</param>
public sealed record HttpMessageText(string StartLine, IReadOnlyList<HttpHeaderText> Headers, string Body);

/// <summary>A header.</summary>
/// <param name="Name">As it was written.</param>
/// <param name="Value">Masked if it is secret.</param>
public sealed record HttpHeaderText(string Name, string Value);

namespace Webhook.Domain;

/// <summary>The request and response of a test, with secrets masked.</summary>
/// <param name="Request">The request as sent; null if no connection was established.</param>
/// <param name="Response">The response; null if none arrived.</param>
public sealed record HttpTranscript(HttpMessageText? Request, HttpMessageText? Response);

/// <summary>An HTTP request or response as text.</summary>
/// <param name="StartLine">The request line or status line.</param>
/// <param name="Headers">The headers in order, with secret values masked.</param>
/// <param name="Body">The start of the body.</param>
public sealed record HttpMessageText(string StartLine, IReadOnlyList<HttpHeaderText> Headers, string Body);

/// <summary>An HTTP header.</summary>
/// <param name="Name">The header's name, as sent.</param>
/// <param name="Value">The header's value, masked if it is secret.</param>
public sealed record HttpHeaderText(string Name, string Value);

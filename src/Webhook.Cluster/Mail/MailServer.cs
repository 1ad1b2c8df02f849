using System.Net.Sockets;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;
using Webhook.Domain;

namespace Webhook.Cluster.Mail;

/// <summary>An SMTP client that reuses one connection for several emails.</summary>
/// <param name="options">The SMTP settings.</param>
/// <param name="publicUrl">
/// The cluster's public URL. Its host is sent in EHLO, because servers may reject a name that does not resolve.
/// </param>
internal sealed class MailServer(MailOptions options, string publicUrl) : IAsyncDisposable
{
    private const int TimeoutSeconds = 30;

    /// <summary>Revocation checks are off, because they would download CRLs from URLs that the certificate chooses.</summary>
    private readonly SmtpClient _client = new()
    {
        CheckCertificateRevocation = false,
        LocalDomain = HostName.InAscii(new Uri(publicUrl)),
        Timeout = TimeoutSeconds * 1000,
    };

    /// <summary>Sends <paramref name="mail"/> and returns the server's response.</summary>
    /// <exception cref="MailRefusedException">The server is working, but rejected this email.</exception>
    /// <exception cref="MailServerException">The server is unavailable or misconfigured.</exception>
    public async Task<string> SendAsync(MimeMessage mail, CancellationToken cancellationToken)
    {
        var isConnected = false;
        try
        {
            await ConnectAsync(cancellationToken);
            isConnected = true;
            return await SubmitAsync(mail, cancellationToken);
        }
        catch (Exception e) when (Describe(e) is { } error && !cancellationToken.IsCancellationRequested)
        {
            throw new MailServerException($"{options.Host}:{options.PortOrUsual} {error}", e) { WasConnected = isConnected };
        }
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            await _client.DisconnectAsync(quit: true, timeout.Token);
        }
        catch (Exception e) when (e is OperationCanceledException || Describe(e) is not null)
        {
            // The connection is already closed.
        }

        _client.Dispose();
    }

    private async Task ConnectAsync(CancellationToken cancellationToken)
    {
        if (!_client.IsConnected)
        {
            await _client.ConnectAsync(options.Host!, options.PortOrUsual, SecurityOf(options.Tls), cancellationToken);
        }

        if (options.User is { Length: > 0 } user && !_client.IsAuthenticated)
        {
            await _client.AuthenticateAsync(user, options.Password!, cancellationToken);
        }
    }

    private async Task<string> SubmitAsync(MimeMessage mail, CancellationToken cancellationToken)
    {
        try
        {
            return await _client.SendAsync(mail, cancellationToken);
        }
        catch (SmtpCommandException e)
            when (e.ErrorCode is SmtpErrorCode.RecipientNotAccepted or SmtpErrorCode.MessageNotAccepted
                    or SmtpErrorCode.UnexpectedStatusCode
                && e.StatusCode != SmtpStatusCode.ServiceNotAvailable)
        {
            // Collapse a multi-line response into one line.
            var words = e.Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            var response = $"{(int)e.StatusCode} {string.Join(' ', words)}";
            var isRcptResponse = e.ErrorCode == SmtpErrorCode.RecipientNotAccepted;
            // UnexpectedStatusCode is a response to DATA. It may concern this email or all emails, so treat it as temporary.
            throw new MailRefusedException(
                response,
                (int)e.StatusCode < 500 || e.ErrorCode == SmtpErrorCode.UnexpectedStatusCode ? MailRefusal.Temporary
                    : SmtpResponse.IsAboutRecipient(response, isRcptResponse) ? MailRefusal.Recipient
                    : MailRefusal.Sender,
                e);
        }
    }

    private static SecureSocketOptions SecurityOf(MailTls tls) => tls switch
    {
        MailTls.StartTls => SecureSocketOptions.StartTls,
        MailTls.Always => SecureSocketOptions.SslOnConnect,
        _ => SecureSocketOptions.None,
    };

    /// <summary>
    /// Describes an SMTP failure and the setting to check. Returns null for exceptions unrelated to the server.
    /// </summary>
    private string? Describe(Exception failure) =>
        failure switch
        {
            MailKit.Security.AuthenticationException =>
                "does not accept the user and password; look at Webhook:Mail:User and Password.",
            ServiceNotAuthenticatedException => "wants a user and password; set Webhook:Mail:User and Password.",
            SslHandshakeException => options.Tls == MailTls.Always
                ? "and this node found no way to encrypt the connection. Its certificate must be valid for this name and known "
                    + "to the machine; where the port begins without TLS, write starttls as Webhook:Mail:Tls."
                : "and this node found no way to encrypt the connection. Its certificate must be valid for this name and known "
                    + "to the machine.",
            NotSupportedException when options.Tls == MailTls.StartTls && !_client.IsSecure =>
                "does not offer STARTTLS; write always or none as Webhook:Mail:Tls.",
            NotSupportedException when _client.Capabilities.HasFlag(SmtpCapabilities.Authentication) =>
                $"takes no password, only {string.Join(", ", _client.AuthenticationMechanisms)}; use a mail server that takes "
                    + "passwords.",
            NotSupportedException => options.Tls == MailTls.None
                ? "asks for no user and password without TLS; leave out Webhook:Mail:User and Password, or write starttls as "
                    + "Webhook:Mail:Tls."
                : "asks for no user and password; leave out Webhook:Mail:User and Password.",
            SmtpCommandException { ErrorCode: SmtpErrorCode.SenderNotAccepted } e =>
                $"does not accept the sender ({(int)e.StatusCode} {e.Message}); look at Webhook:Mail:From.",
            SmtpCommandException e => $"answered {(int)e.StatusCode} {e.Message}.",
            SocketException e => $"cannot be reached: {e.Message}.",
            TimeoutException => $"did not answer within {TimeoutSeconds} s.",
            ProtocolException or ServiceNotConnectedException =>
                "does not speak SMTP here, or ended the connection; look at Webhook:Mail:Port and Tls.",
            IOException => "ended the connection.",
            _ => null,
        };
}

/// <summary>The SMTP server rejected one email, for example because the recipient is unknown.</summary>
internal sealed class MailRefusedException(string response, MailRefusal refusal, Exception inner)
    : Exception($"The mail server answered {response}", inner)
{
    /// <summary>The SMTP response, including its status code.</summary>
    public string Response => response;

    public MailRefusal Refusal => refusal;
}

/// <summary>The reason for an SMTP rejection.</summary>
internal enum MailRefusal
{
    /// <summary>The recipient was rejected permanently.</summary>
    Recipient,

    /// <summary>The sender or this node was rejected. The email can be retried once the settings are fixed.</summary>
    Sender,

    /// <summary>The email was rejected temporarily.</summary>
    Temporary,
}

/// <summary>The SMTP server is unavailable, or cannot be used with the current settings.</summary>
internal sealed class MailServerException(string message, Exception inner) : Exception(message, inner)
{
    /// <summary>Whether the failure occurred after connecting, in which case other emails may still succeed.</summary>
    public bool WasConnected { get; init; }
}

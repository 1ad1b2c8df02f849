using System.Net.Sockets;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Mail;

/// <summary>An SMTP client that reuses one connection for several emails.</summary>
/// <param name="options">The SMTP settings.</param>
/// <param name="publicUrl">
/// The cluster's public URL. Its host is sent in EHLO, because servers may reject a name that does not resolve.
/// </param>
/// <param name="isEnabled">False if delivery is off, in which case every email fails without a connection.</param>
internal sealed class MailServer(MailOptions options, string publicUrl, bool isEnabled = true) : IAsyncDisposable
{
    private const int TimeoutSeconds = 30;

    private const string LoginAdvice = "Check that the account allows SMTP passwords, and check Webhook:Mail:User and Password.";

    /// <summary>Revocation checks are off, because they would download CRLs from URLs that the certificate chooses.</summary>
    private readonly SmtpClient _client = new(new LoginRecorder())
    {
        CheckCertificateRevocation = false,
        LocalDomain = HostName.ToAscii(new Uri(publicUrl)),
        Timeout = TimeoutSeconds * 1000,
    };

    private LoginRecorder Login => (LoginRecorder)_client.ProtocolLogger;

    /// <summary>Sends <paramref name="mail"/> and returns the server's response.</summary>
    /// <exception cref="MailRefusedException">The server is working, but rejected this email.</exception>
    /// <exception cref="MailServerException">The server is unavailable or misconfigured, or sending failed.</exception>
    public async Task<string> SendAsync(MimeMessage mail, CancellationToken cancellationToken)
    {
        if (!isEnabled)
        {
            throw new MailServerException(DeliveryPolicy.DeliveryIsOff, inner: null);
        }

        var isConnected = false;
        try
        {
            await ConnectAsync(cancellationToken);
            isConnected = true;
            return await SubmitAsync(mail, cancellationToken);
        }
        catch (Exception e) when (e is not MailRefusedException && !cancellationToken.IsCancellationRequested)
        {
            var error = Describe(e) ?? $"could not be used for this email ({e.GetType().Name}).";
            var advice = isConnected ? "" : AdviseOnTls(e);
            throw new MailServerException($"{options.Host}:{options.EffectivePort} {error}{advice}", e)
            {
                WasConnected = isConnected,
            };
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
            await _client.ConnectAsync(options.Host!, options.EffectivePort, SecurityOf(options.Tls), cancellationToken);
        }

        if (options.User is { Length: > 0 } user && !_client.IsAuthenticated)
        {
            Login.Start();
            await _client.AuthenticateAsync(user, options.Password!, cancellationToken);
            Login.Stop();
        }
    }

    private async Task<string> SubmitAsync(MimeMessage mail, CancellationToken cancellationToken)
    {
        try
        {
            return (await _client.SendAsync(mail, cancellationToken)).ResponseText;
        }
        catch (SmtpCommandException e)
            when (e.ErrorCode is SmtpErrorCode.RecipientNotAccepted or SmtpErrorCode.MessageNotAccepted
                    or SmtpErrorCode.UnexpectedStatusCode
                && e.StatusCode != SmtpStatusCode.ServiceNotAvailable)
        {
            // Collapse a multi-line response into one line.
            var words = e.Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            throw new MailRefusedException($"{(int)e.StatusCode} {string.Join(' ', words)}", e);
        }
    }

    private static SecureSocketOptions SecurityOf(MailTls tls) => tls switch
    {
        MailTls.StartTls => SecureSocketOptions.StartTls,
        MailTls.Always => SecureSocketOptions.SslOnConnect,
        _ => SecureSocketOptions.None,
    };

    /// <summary>Names the value of <c>Mail:Tls</c> that may fix a failure to connect; empty if there is none.</summary>
    private string AdviseOnTls(Exception failure) => failure switch
    {
        // With implicit TLS, the server waits for a handshake while the client waits for a greeting.
        TimeoutException or IOException or ProtocolException when options.Tls != MailTls.Always && !_client.IsSecure =>
            " If the port uses implicit TLS, as 465 does, set Webhook:Mail:Tls to always.",
        SslHandshakeException when LoopbackHost.Is(options.Host!) || string.IsNullOrEmpty(options.User) =>
            " If the server has a self-signed certificate, and is on this machine or a trusted network, use its plain SMTP port "
            + "and set Webhook:Mail:Tls to none.",
        _ => "",
    };

    /// <summary>
    /// Describes an SMTP failure and the setting to check. Returns null for exceptions unrelated to the server.
    /// </summary>
    private string? Describe(Exception failure) =>
        failure switch
        {
            MailKit.Security.AuthenticationException or ProtocolException or IOException
                when Login.QuoteRefusal(options) is { } refusal => $"refused the login ({refusal}). {LoginAdvice}",
            MailKit.Security.AuthenticationException => $"refused the login. {LoginAdvice}",
            // Servers return the same status if they require STARTTLS.
            ServiceNotAuthenticatedException when options.Tls == MailTls.None =>
                "requires authentication or TLS. Set Webhook:Mail:User and Password, or set Webhook:Mail:Tls to starttls.",
            ServiceNotAuthenticatedException => "requires authentication. Set Webhook:Mail:User and Password.",
            SslHandshakeException => options.Tls == MailTls.Always
                ? "failed the TLS handshake. Its certificate must be trusted and match the host name. If the port uses "
                    + "STARTTLS, set Webhook:Mail:Tls to starttls."
                : "failed the TLS handshake. Its certificate must be trusted and match the host name.",
            NotSupportedException when options.Tls == MailTls.StartTls && !_client.IsSecure =>
                "does not offer STARTTLS. Set Webhook:Mail:Tls to always or none.",
            NotSupportedException when _client.Capabilities.Contains(SmtpCapability.Authentication) =>
                $"supports only {string.Join(", ", _client.AuthenticationMechanisms)}. Use a mail server that supports password "
                    + "authentication.",
            NotSupportedException => options.Tls == MailTls.None
                ? "does not offer authentication without TLS. Remove Webhook:Mail:User and Password, or set Webhook:Mail:Tls to "
                    + "starttls."
                : "does not offer authentication. Remove Webhook:Mail:User and Password.",
            SmtpCommandException { ErrorCode: SmtpErrorCode.SenderNotAccepted } e =>
                $"rejected the sender ({(int)e.StatusCode} {e.Message}). Check Webhook:Mail:From.",
            SmtpCommandException e => $"returned {(int)e.StatusCode} {e.Message}.",
            SocketException e => $"is unreachable: {e.Message}.",
            TimeoutException => $"did not respond within {TimeoutSeconds} s.",
            ProtocolException or ServiceNotConnectedException =>
                "closed the connection or is not an SMTP server. Check Webhook:Mail:Port and Tls.",
            IOException => "closed the connection.",
            _ => null,
        };
}

/// <summary>The SMTP server rejected one email, for example because the recipient is unknown.</summary>
internal sealed class MailRefusedException(string response, SmtpCommandException inner)
    : Exception($"The mail server returned {response}", inner)
{
    /// <summary>The SMTP response, including its status code.</summary>
    public string Response => response;

    public bool IsPermanent { get; } = (int)inner.StatusCode >= 500;

    /// <summary>Whether the response proves that the recipient is at fault.</summary>
    public bool IsAboutRecipient => SmtpResponse.IsAboutRecipient(response, IsRcptResponse);

    /// <summary>Whether a wrong recipient address is one possible cause.</summary>
    public bool MayBeAboutRecipient => IsRcptResponse && !SmtpResponse.IsAboutSenderAddress(response);

    private bool IsRcptResponse { get; } = inner.ErrorCode == SmtpErrorCode.RecipientNotAccepted;
}

/// <summary>The SMTP server is unavailable, or cannot be used with the current settings.</summary>
internal sealed class MailServerException(string message, Exception? inner) : Exception(message, inner)
{
    /// <summary>Whether the failure occurred after connecting, in which case other emails may still succeed.</summary>
    public bool WasConnected { get; init; }
}

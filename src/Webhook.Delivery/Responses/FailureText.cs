using System.Net.Sockets;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Error messages for POSTs that got no response. They never quote the request or a library.</summary>
internal static class FailureText
{
    private const string MayHaveReceived = "The endpoint may have received the event.";

    /// <summary><paramref name="isSent"/> is true once sending the request has started.</summary>
    public static string Describe(
        Exception failure, bool isSent, TimeSpan timeout, bool timedOut, bool hasClientCertificate = false)
    {
        if (timedOut)
        {
            var seconds = $"{timeout.TotalSeconds:0.###} s";
            return isSent
                ? $"Timed out after {seconds} waiting for a response. {MayHaveReceived} The endpoint should respond first and "
                    + "do slow work afterwards."
                : $"Timed out after {seconds} while connecting. Check the host name and port, and that the endpoint's firewall "
                    + "allows requests from this service.";
        }

        var text = $"{ErrorPhrase.ConnectionClosed} before a response arrived.";
        for (var e = failure; e is not null; e = e.InnerException)
        {
            switch (e)
            {
                case BlockedAddressException blocked:
                    return $"Blocked: {blocked.Message}.";
                case ProxyException proxy:
                    return proxy.Message;
                case NodeFaultException fault:
                    return fault.Message;
                case TlsException tls:
                    return tls.Message;
                case UnroutedFamilyException unrouted:
                    return Describe(unrouted.Family);
                case SocketException socket when !isSent:
                    return Describe(socket.SocketErrorCode);
                case HttpIOException { HttpRequestError: HttpRequestError.InvalidResponse }
                    or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }:
                    text = "Invalid HTTP response.";
                    break;
                default:
                    break;
            }
        }

        // With TLS 1.3, some servers refuse a certificate by closing the connection after the handshake, without an alert.
        var hint = hasClientCertificate
            ? $" If this happens every time, check that it accepts the {ErrorPhrase.ClientCertificate}."
            : "";
        return EndpointTls.DescribeLateFailure(failure, hasClientCertificate)
            ?? (isSent
                ? $"{text} {MayHaveReceived}{hint}"
                : $"Connection failed ({failure.GetBaseException().GetType().Name}).");
    }

    public static ErrorKind KindOf(Exception? failure) => failure switch
    {
        null => ErrorKind.NoResponse,
        BlockedAddressException blocked => blocked.Kind,
        ProxyException proxy => proxy.Kind,
        // This message quotes the names in the certificate, so it is not in our own words.
        TlsException { IsForAnotherHost: true } => ErrorKind.Other,
        NodeFaultException or OutOfMemoryException => ErrorKind.NodeFault,
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData } => ErrorKind.UnknownHost,
        SocketException { SocketErrorCode: SocketError.TryAgain } => ErrorKind.NoNameServer,
        _ => KindOf(failure.InnerException),
    };

    private static string Describe(AddressFamily unrouted)
    {
        var (family, other) = unrouted == AddressFamily.InterNetwork ? ("IPv4", "IPv6") : ("IPv6", "IPv4");
        return $"Host unreachable. The host has only {family} addresses, and this service has no {family} route. Give the host "
            + $"an {other} address, or contact this service's operators.";
    }

    private static string Describe(SocketError error) => error switch
    {
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain =>
            "DNS lookup failed. The host name could not be resolved.",
        SocketError.ConnectionRefused => "Connection refused. Nothing is listening at that address and port.",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable => "Host unreachable. There is no route to its IP address.",
        SocketError.TimedOut => "Connection timed out.",
        _ => $"Connection failed ({error}).",
    };
}

using System.Net.Sockets;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Why a POST got no answer, in sentences for people. Never holds anything that was sent.</summary>
internal static class FailureText
{
    private const string MayHaveIt = "The endpoint may have received the event.";

    /// <param name="failure">What ended the POST.</param>
    /// <param name="isSent">Whether the request went out.</param>
    /// <param name="timeout">How long a POST may take.</param>
    /// <param name="timedOut">Whether it took that long.</param>
    public static string Of(Exception failure, bool isSent, TimeSpan timeout, bool timedOut)
    {
        if (timedOut)
        {
            var seconds = $"{timeout.TotalSeconds:0.###} s";
            return isSent
                ? $"No answer arrived within {seconds}. {MayHaveIt} It has {seconds} to answer: have it answer first, and do "
                    + "what takes long afterwards."
                : $"No connection to the endpoint could be made within {seconds}. Check the host name and port, and that its "
                    + "firewall lets this service in.";
        }

        var text = "The connection was closed before an answer arrived.";
        for (var e = failure; e is not null; e = e.InnerException)
        {
            switch (e)
            {
                case BlockedAddressException blocked:
                    return $"Not sent: {blocked.Message}.";
                case ProxyException proxy:
                    return proxy.Message;
                case NodeFaultException fault:
                    return fault.Message;
                case TlsException tls:
                    return $"TLS failed: {tls.Message}";
                case SocketException socket when !isSent:
                    return Of(socket.SocketErrorCode);
                case HttpIOException { HttpRequestError: HttpRequestError.InvalidResponse }
                    or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }:
                    text = "The answer is not valid HTTP.";
                    break;
                default:
                    break;
            }
        }

        return EndpointTls.RefusalOf(failure) is { } refusal ? $"TLS failed: {refusal}"
            : isSent ? $"{text} {MayHaveIt}"
            : $"The connection failed ({failure.GetBaseException().GetType().Name}).";
    }

    /// <summary>What kind of error <paramref name="failure"/> is.</summary>
    public static ErrorKind KindOf(Exception? failure) => failure switch
    {
        null => ErrorKind.Other,
        BlockedAddressException blocked => blocked.Kind,
        ProxyException proxy => proxy.Kind,
        NodeFaultException or OutOfMemoryException => ErrorKind.NodeFault,
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData } => ErrorKind.UnknownHost,
        SocketException { SocketErrorCode: SocketError.TryAgain } => ErrorKind.NoNameServer,
        _ => KindOf(failure.InnerException),
    };

    private static string Of(SocketError error) => error switch
    {
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "The host name could not be resolved.",
        SocketError.ConnectionRefused => "The connection was refused: nothing listens at that address and port.",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable => "The host cannot be reached from here.",
        SocketError.TimedOut => "The connection could not be made in time.",
        _ => $"The connection failed ({error}).",
    };
}

using System.Net.Sockets;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Error messages for POSTs that got no response. They never include request data.</summary>
internal static class FailureText
{
    private const string MayHaveReceived = "The endpoint may have received the event.";

    /// <param name="failure">The exception that ended the POST.</param>
    /// <param name="isSent">Whether sending the request had started.</param>
    /// <param name="timeout">The attempt's timeout.</param>
    /// <param name="timedOut">Whether the timeout expired.</param>
    public static string Describe(Exception failure, bool isSent, TimeSpan timeout, bool timedOut)
    {
        if (timedOut)
        {
            var seconds = $"{timeout.TotalSeconds:0.###} s";
            return isSent
                ? $"No answer arrived within {seconds}. {MayHaveReceived} It has {seconds} to answer: have it answer first, and do "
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
                    return Describe(socket.SocketErrorCode);
                case HttpIOException { HttpRequestError: HttpRequestError.InvalidResponse }
                    or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }:
                    text = "The answer is not valid HTTP.";
                    break;
                default:
                    break;
            }
        }

        return EndpointTls.DescribeAlert(failure) is { } refusal ? $"TLS failed: {refusal}"
            : isSent ? $"{text} {MayHaveReceived}"
            : $"The connection failed ({failure.GetBaseException().GetType().Name}).";
    }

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

    private static string Describe(SocketError error) => error switch
    {
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "The host name could not be resolved.",
        SocketError.ConnectionRefused => "The connection was refused: nothing listens at that address and port.",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable => "The host cannot be reached from here.",
        SocketError.TimedOut => "The connection could not be made in time.",
        _ => $"The connection failed ({error}).",
    };
}

using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>
/// Error categories. They select the advice, and how much of the message <see cref="ErrorSummary"/> keeps. Stored as a number, so
/// that older nodes can read categories added later.
/// </summary>
[JsonConverter(typeof(JsonNumberEnumConverter<ErrorKind>))]
public enum ErrorKind
{
    /// <summary>Any other error, including all errors recorded before version 0.5.</summary>
    Other = 0,

    /// <summary>The callback URL uses plain HTTP, which is not allowed.</summary>
    PlainHttp = 1,

    /// <summary>The endpoint's IP address is private or reserved.</summary>
    ReservedAddress = 2,

    /// <summary>No available key can decrypt a secret.</summary>
    UndecryptableSecret = 3,

    /// <summary>The key ring cannot be read.</summary>
    UnreadableKeyRing = 4,

    /// <summary>The callback URL's host name cannot be resolved.</summary>
    UnknownHost = 5,

    /// <summary>No DNS server responded.</summary>
    NoNameServer = 6,

    /// <summary>The node ran out of a resource that every POST needs, such as file handles.</summary>
    NodeFault = 7,

    /// <summary>The response indicates a wrong callback URL. The error message has the details.</summary>
    WrongUrl = 8,

    /// <summary>The response indicates a wrong Authorization value or custom header. The error message has the details.</summary>
    WrongAuthorization = 9,

    /// <summary>The response indicates a misconfigured endpoint. The error message says what to change.</summary>
    EndpointSetup = 10,

    /// <summary>The connection, the TLS handshake or the request failed or timed out.</summary>
    NoResponse = 11,

    /// <summary>The payload transformation failed.</summary>
    Transformation = 12,

    /// <summary>The event was not sent, because its type is no longer selected and has no transformation.</summary>
    UnselectedType = 13,
}

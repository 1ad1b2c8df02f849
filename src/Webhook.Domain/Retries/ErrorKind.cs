using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>
/// What went wrong, where more follows from that than the text beside it says. Stored as a number, so that older nodes can read
/// the kinds of newer ones.
/// </summary>
[JsonConverter(typeof(JsonNumberEnumConverter<ErrorKind>))]
public enum ErrorKind
{
    /// <summary>Any other error; also all that versions before 0.5 recorded.</summary>
    Other = 0,

    /// <summary>The callback URL is plain http, which is not allowed.</summary>
    PlainHttp = 1,

    /// <summary>The endpoint's address is private or reserved.</summary>
    ReservedAddress = 2,

    /// <summary>No key at hand decrypts a secret.</summary>
    UndecryptableSecret = 3,

    /// <summary>The key ring cannot be read.</summary>
    UnreadableKeyRing = 4,

    /// <summary>The callback URL's host name cannot be resolved.</summary>
    UnknownHost = 5,

    /// <summary>No name server answered.</summary>
    NoNameServer = 6,

    /// <summary>The node lacks something that every POST needs, such as a free file handle.</summary>
    NodeFault = 7,

    /// <summary>The answer shows that another callback URL is needed. The error says which.</summary>
    WrongUrl = 8,

    /// <summary>The answer shows that another Authorization value or header is needed. The error says which.</summary>
    WrongAuthorization = 9,

    /// <summary>The answer shows what keeps the endpoint from taking events. The error says what to change there.</summary>
    EndpointSetup = 10,
}

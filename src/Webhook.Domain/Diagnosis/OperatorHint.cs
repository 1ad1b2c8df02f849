namespace Webhook.Domain;

/// <summary>
/// What only an operator can do about an error. Customers read the same sentences, but have no settings and no keys of the node.
/// So the hint is added where operators read: in answers of the API, in the log and on their pages.
/// </summary>
public static class OperatorHint
{
    /// <summary>The hint for an error of this <paramref name="kind"/>; null when there is none.</summary>
    public static string? For(ErrorKind kind) => kind switch
    {
        ErrorKind.PlainHttp => "To allow it, turn on Webhook:Delivery:AllowHttp.",
        ErrorKind.ReservedAddress => "To allow the address, add its network to Webhook:Delivery:AllowedNetworks.",
        ErrorKind.UndecryptableSecret => "Or bring back the key that encrypted it.",
        ErrorKind.UnreadableKeyRing => "The node cannot read its key ring.",
        _ => null,
    };

    /// <summary><paramref name="error"/> as operators read it.</summary>
    public static string? AddTo(string? error, ErrorKind kind) => For(kind) is { } hint ? $"{error} {hint}" : error;
}

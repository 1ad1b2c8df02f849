namespace Webhook.Domain;

/// <summary>
/// Advice that only an operator can act on. Customers see the same errors but cannot change the node's settings or keys, so hints
/// are added only in API responses, logs and the dashboard.
/// </summary>
public static class OperatorHint
{
    /// <summary>The hint for an error kind; null if there is none.</summary>
    public static string? For(ErrorKind kind) => kind switch
    {
        ErrorKind.PlainHttp => "To allow it, enable Webhook:Delivery:AllowHttp.",
        ErrorKind.ReservedAddress => "To allow the address, add its network to Webhook:Delivery:AllowedNetworks.",
        ErrorKind.UndecryptableSecret => "Alternatively, restore the key that encrypted it.",
        ErrorKind.UnreadableKeyRing => "The node cannot read its key ring.",
        _ => null,
    };

    /// <summary>Appends the hint for <paramref name="kind"/>, if any, to <paramref name="error"/>.</summary>
    public static string? AddTo(string? error, ErrorKind kind) => For(kind) is { } hint ? $"{error} {hint}" : error;
}

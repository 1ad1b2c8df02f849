namespace Webhook.Messages;

/// <summary>Size limits that senders and nodes enforce.</summary>
public static class Limits
{
    /// <summary>The maximum size of a rendered payload: 64 KiB.</summary>
    public const int PayloadBytes = 64 * 1024;

    /// <summary>The maximum length of a subscription id or event id, in characters.</summary>
    public const int IdLength = 128;
}

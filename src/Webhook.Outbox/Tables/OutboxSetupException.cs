namespace Webhook.Outbox;

/// <summary>The outbox must not send until an operator has fixed its tables. The message says how.</summary>
internal sealed class OutboxSetupException(string message, Exception? cause = null) : InvalidOperationException(message, cause);

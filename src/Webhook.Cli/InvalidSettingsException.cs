namespace Webhook.Cli;

/// <summary>The configuration is invalid, so the node was not started.</summary>
/// <param name="errors">One message per error.</param>
public sealed class InvalidSettingsException(params IEnumerable<string> errors)
    : Exception(string.Join(Environment.NewLine, errors));

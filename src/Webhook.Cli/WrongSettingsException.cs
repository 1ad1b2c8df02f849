namespace Webhook.Cli;

/// <summary>The configuration is wrong; nothing was started.</summary>
/// <param name="faults">A sentence for each fault.</param>
public sealed class WrongSettingsException(params IEnumerable<string> faults)
    : Exception(string.Join(Environment.NewLine, faults));

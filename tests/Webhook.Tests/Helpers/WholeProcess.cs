namespace Webhook.Tests;

/// <summary>Tests that turn on tracing, clear all SQLite pools or add a network. They run last, and alone.</summary>
[CollectionDefinition(nameof(WholeProcess), DisableParallelization = true)]
public sealed class WholeProcess;

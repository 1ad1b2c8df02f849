namespace Webhook.Tests;

/// <summary>Tests that turn on tracing or clear all SQLite pools. They run last, and alone.</summary>
[CollectionDefinition(nameof(WholeProcess), DisableParallelization = true)]
public sealed class WholeProcess;

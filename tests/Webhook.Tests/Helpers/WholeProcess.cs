namespace Webhook.Tests;

/// <summary>Tests that turn on tracing for the whole process, or take thousands of its sockets. They run last, and alone.</summary>
[CollectionDefinition(nameof(WholeProcess), DisableParallelization = true)]
public sealed class WholeProcess;

namespace Webhook.Tests;

/// <summary>Not the <see cref="SharedNode"/>, because erasures read every subscription and one test corrupts a record.</summary>
public sealed class OwnNode : IAsyncLifetime
{
    public ApiNode Node { get; private set; } = null!;

    public async Task InitializeAsync() => Node = await ApiNode.StartAsync();

    public async Task DisposeAsync() => await Node.DisposeAsync();
}

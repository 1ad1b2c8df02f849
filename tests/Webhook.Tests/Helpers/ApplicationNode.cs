namespace Webhook.Tests;

/// <summary>A <see cref="KeyedNode"/> that also has an application key. Its own client uses the operator's key.</summary>
public sealed class ApplicationNode : IAsyncLifetime
{
    public const string Key = "application-key-of-these-tests";

    public static readonly string[] Keys =
    [
        .. KeyedNode.Keys, "--Webhook:ApiKeys:2:Name=web", $"--Webhook:ApiKeys:2:Key={Key}",
        "--Webhook:ApiKeys:2:Role=application",
    ];

    public ApiNode Node { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Node = await ApiNode.StartAsync(Keys);
        Node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
    }

    public async Task DisposeAsync() => await Node.DisposeAsync();
}

namespace Webhook.Tests;

/// <summary>A folder that goes away with the test.</summary>
public sealed class TempFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("webhook-hosting-").FullName;

    public string File => System.IO.Path.Combine(Path, "webhook.db");

    /// <summary>Deletes it. Pooled connections stay open: other tests need theirs, and the pool closes idle ones by itself.</summary>
    public void Dispose() => Directory.Delete(Path, recursive: true);
}

using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Components.Server.ProtectedBrowserStorage;
using Microsoft.JSInterop;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// Preserves unsaved form input across the page reload that follows a session expiry or a node restart. A URL may contain
/// a key, so drafts are stored in the tab's <c>sessionStorage</c>, encrypted with the cluster's shared key ring.
/// </summary>
internal sealed class Drafts(ProtectedSessionStorage storage)
{
    /// <summary>The maximum JSON length. A draft read back from the browser must fit in one 32 KB SignalR message.</summary>
    private const int MaxLength = 16_000;

    /// <summary>Saves or replaces the draft called <paramref name="name"/>. Oversized drafts are skipped.</summary>
    public async Task SaveAsync<T>(string name, T draft)
        where T : class
    {
        if (JsonSerializer.Serialize(draft).Length <= MaxLength)
        {
            await TryAsync(async () => await storage.SetAsync(name, draft));
        }
    }

    /// <summary>Returns the draft called <paramref name="name"/>, or null if there is none.</summary>
    public async Task<T?> FindAsync<T>(string name)
        where T : class
    {
        T? found = null;
        await TryAsync(async () => found = await storage.GetAsync<T>(name) is { Success: true, Value: { } value } ? value : null);
        return found;
    }

    public Task DeleteAsync(string name) => TryAsync(async () => await storage.DeleteAsync(name));

    /// <summary>Drafts are best effort; errors are ignored.</summary>
    private static async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
            when (e is JSException or JSDisconnectedException or OperationCanceledException or CryptographicException
                or JsonException)
        {
            // Storage is disabled, the page has closed, or another version wrote the draft.
        }
    }
}

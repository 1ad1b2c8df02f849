using System.Collections.Concurrent;
using Webhook.Messages;

namespace Webhook.Cluster.Catalog;

/// <summary>
/// The event types that the platform documents for its customers. Nodes' folders can differ or be broken, so the catalog decides
/// no receipt and rejects no setting.
/// </summary>
/// <param name="path">The setting <c>EventTypesPath</c>; null or empty if the platform has no catalog.</param>
/// <param name="clock">Times the refresh.</param>
/// <param name="log">Receives the skipped files, and the types that are sent but not documented.</param>
public sealed partial class EventCatalog(string? path, TimeProvider clock, ILogger<EventCatalog> log) : BackgroundService
{
    /// <summary>Bounds the memory and the log if a sender puts ids into its types.</summary>
    private const int MaxUndocumented = 1_000;

    /// <summary>Polling also works on network shares and without a free inotify instance.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(4);

    private readonly ConcurrentDictionary<string, bool> _undocumented = new(StringComparer.Ordinal);
    private volatile CatalogFolder _folder = CatalogFolder.Empty;
    private volatile bool _isLoading = !string.IsNullOrWhiteSpace(path);

    /// <summary>Lessons, and then the other types by name.</summary>
    public IReadOnlyList<CatalogEntry> Types => _folder.Types;

    /// <summary>A sentence for each file that was skipped.</summary>
    public IReadOnlyList<string> Problems => _folder.Problems;

    public CatalogEntry? Find(string type) => Types.FirstOrDefault(entry => entry.Name == type);

    /// <summary>A warning about the names that the catalog lacks; null if it has them all.</summary>
    public string? WarningFor(IReadOnlyCollection<string>? names)
    {
        var unknown = names?.Where(name => Find(name) is null).ToList() ?? [];
        if (unknown.Count == 0)
        {
            return null;
        }

        var similar = Types.FirstOrDefault(entry => unknown.Contains(entry.Name, StringComparer.OrdinalIgnoreCase));
        var advice = similar is null ? "Check the spelling." : $"Names are case-sensitive. Did you mean {similar.Name}?";
        var lessons = names!.Contains(EventType.Lesson) ? "" : $" Without {EventType.Lesson} in the list, no lessons are sent.";
        return $"The catalog of event types lacks {string.Join(", ", unknown)}, so such events may never be sent. {advice}"
            + lessons;
    }

    /// <summary>Logs a type that the catalog lacks, once.</summary>
    /// <param name="type">Null for a lesson.</param>
    public void NoteSent(string? type)
    {
        if (type is null || _isLoading || _undocumented.ContainsKey(type) || Find(type) is not null)
        {
            return;
        }

        if (_undocumented.Count < MaxUndocumented && _undocumented.TryAdd(type, true))
        {
            LogUndocumented(type);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (string.IsNullOrWhiteSpace(path))
        {
            return;
        }

        using var timer = new PeriodicTimer(RefreshInterval, clock);
        do
        {
            var folder = CatalogFolder.Read(path.Trim());
            foreach (var problem in folder.Problems.Except(_folder.Problems))
            {
                LogProblem(problem);
            }

            _folder = folder;
            _isLoading = false;
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    [LoggerMessage(LogLevel.Warning, "Catalog of event types: {Problem}")]
    private partial void LogProblem(string problem);

    [LoggerMessage(
        LogLevel.Warning,
        "Received an event of type {Type}, which the catalog lacks, so the portal does not offer it. Check the spelling in the "
            + "sender, or add an example to the folder EventTypesPath")]
    private partial void LogUndocumented(string type);
}

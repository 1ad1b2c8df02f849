using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <summary>The files that the operator saved before a restore. Each is null if it was not given.</summary>
internal sealed record RecoveryInput(
    ImportFile? Export, IReadOnlyList<AuditChange>? AuditLog, IReadOnlyList<ListedLearner>? Learners)
{
    private const string StandardInput = "-";
    private const int MaxFileBytes = 256 * 1024 * 1024;

    public ImportFile? Export { get; } = AddRemovals(Export);

    /// <exception cref="RecoveryException">A file is missing or malformed.</exception>
    public static RecoveryInput Read(string? export, string? auditLog, string? learners)
    {
        if (new[] { export, auditLog, learners }.Count(path => path == StandardInput) > 1)
        {
            throw new RecoveryException("Only one of --import, --audit and --erase can read standard input.");
        }

        return new RecoveryInput(
            export is null ? null : ImportFile.Parse(ReadBytes(export), limits: ImportLimits.Recovery),
            auditLog is null ? null : ParseAuditLog(ReadText(auditLog)),
            learners is null ? null : LearnerList.Parse(ReadText(learners)));
    }

    public static bool HasSecrets(ImportFile export) => export.Rows.Any(row => row.Fields[ImportSecrets.Field] is not null);

    internal static List<AuditChange> ParseAuditLog(string json)
    {
        try
        {
            return AuditChange.FromPage(JsonElement.Parse(json));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new RecoveryException(
                "--audit: The file is incomplete, or is not the output of \"webhook audit list --all --output json\". If you "
                    + "have no such file, omit the option.");
        }
    }

    /// <summary>Makes a JSON export remove each setting that it shows as not set. An empty CSV cell changes nothing.</summary>
    private static ImportFile? AddRemovals(ImportFile? export)
    {
        if (export is not { IsFromJson: true })
        {
            return export;
        }

        foreach (var row in export.Rows.Where(row => row.IsExported))
        {
            // old data: 0.22
            // These exports omit the field if there is no list.
            row.Fields.TryAdd(EventTypeList.Field, null);
            // A page that was saved from the API has only the secrets' flags.
            ImportSecrets.AddRemovals(row.Fields);
        }

        return export;
    }

    /// <summary>Honors a byte order mark, because Windows PowerShell redirects output as UTF-16.</summary>
    private static string ReadText(string path)
    {
        using var reader = new StreamReader(new MemoryStream(ReadBytes(path)));
        return reader.ReadToEnd();
    }

    private static byte[] ReadBytes(string path)
    {
        try
        {
            using var source = path == StandardInput ? Console.OpenStandardInput() : File.OpenRead(path);
            var bytes = LimitedInput.Read(source, MaxFileBytes)
                ?? throw new IOException($"The file is larger than {MaxFileBytes / 1024 / 1024} MiB.");

            // A container without an attached input reads nothing, which must not pass for an empty list.
            return path != StandardInput || bytes.Length > 0
                ? bytes
                : throw new RecoveryException("Standard input is empty. Run a container with --interactive.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new RecoveryException($"Cannot read {path}: {e.Message}");
        }
    }
}

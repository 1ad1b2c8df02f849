using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Cli.Transfer;

namespace Webhook.Cli.History;

/// <summary>Appends rejected lines to a file that can be corrected and imported. The first line creates the file.</summary>
internal sealed partial class RejectedLines(string path) : IDisposable
{
    private StreamWriter? _writer;

    public string Path => path;

    /// <summary>An unused name next to <paramref name="input"/>, because someone may be correcting an earlier file.</summary>
    public static string ChoosePath(string input) =>
        Enumerable.Range(1, int.MaxValue)
            .Select(number => System.IO.Path.ChangeExtension(input, number == 1 ? "rejected.jsonl" : $"rejected-{number}.jsonl"))
            .First(candidate => !File.Exists(candidate));

    public void Dispose() => _writer?.Dispose();

    /// <summary>Inserts the reason as the first field. The rest stays as it was written, even if it is not valid JSON.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Add(HistoryLine line, string reason)
    {
        var fields = line.Text.StartsWith('{')
            ? EarlierReason().Replace(line.Text[1..], "")
            : $"\"text\":{Quote(line.Text)}}}";
        var separator = fields.TrimStart().StartsWith('}') ? "" : ",";
        try
        {
            _writer ??= Open();
            _writer.WriteLine($"{{\"{HistoryLine.ErrorField}\":{Quote($"Line {line.Number}: {reason}")}{separator}{fields}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"Cannot write the rejected lines: {e.Message} Choose another file with --rejected.", e);
        }
    }

    private static string Quote(string text) => JsonSerializer.Serialize(text, ImportCommand.Json);

    private StreamWriter Open()
    {
        // The exclusive lock fails if this is the file that is being imported, which would otherwise grow forever.
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.None,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            // The lines contain learners' data.
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new StreamWriter(path, options) { AutoFlush = true };
    }

    [GeneratedRegex($$"""^\s*"{{HistoryLine.ErrorField}}"\s*:\s*"(?:[^"\\]|\\.)*"\s*,?""")]
    private static partial Regex EarlierReason();
}

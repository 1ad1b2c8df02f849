using System.Text;

namespace Webhook.Cli.History;

/// <summary>Reads a JSON Lines file of events, one line at a time.</summary>
internal sealed class HistoryFile : IDisposable
{
    private readonly StreamReader _reader;
    private readonly string _path;
    private readonly string _subscription;
    private readonly long _firstLine;
    private long _linesRead;
    private bool _hasContent;

    /// <exception cref="IOException">The file cannot be opened.</exception>
    public HistoryFile(string path, string subscription, long firstLine)
    {
        (_path, _subscription, _firstLine) = (path, subscription, firstLine);
        // By default, invalid bytes are replaced, which would corrupt every accented name in a file with another encoding.
        _reader = new StreamReader(path, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true));
    }

    /// <summary>The number of the first line that has been neither returned nor skipped on request.</summary>
    public long NextLine => Math.Max(_firstLine, _linesRead + 1);

    /// <summary>How much of the file has been read; null for a pipe.</summary>
    public long? Percent => _reader.BaseStream is { CanSeek: true, Length: > 0 } file ? 100 * file.Position / file.Length : null;

    public void Dispose() => _reader.Dispose();

    /// <summary>Returns the next line that is not blank; null at the end of the file.</summary>
    /// <exception cref="InvalidDataException">The file is not JSON Lines in UTF-8.</exception>
    public HistoryLine? Read()
    {
        while (ReadLine() is { } line)
        {
            // Concatenated files have a byte order mark at the start of each part.
            var text = line.TrimStart('\uFEFF').Trim();
            if (text.Length == 0)
            {
                _linesRead++;
                continue;
            }

            if (!_hasContent && (text is not ['{', _, ..] || text.Contains('\0', StringComparison.Ordinal)))
            {
                throw NotJsonLines();
            }

            _hasContent = true;
            if (++_linesRead >= _firstLine)
            {
                return HistoryLine.Parse(_linesRead, text, _subscription);
            }
        }

        return null;
    }

    private string? ReadLine()
    {
        try
        {
            // An array is often a single line, which may not fit into memory.
            return _linesRead == 0 && _reader.Peek() == '[' ? throw NotJsonLines() : _reader.ReadLine();
        }
        catch (DecoderFallbackException)
        {
            throw new InvalidDataException(
                $"{_path} has text that is not UTF-8, in line {_linesRead + 1} or soon after. Save the file as UTF-8.");
        }
    }

    private InvalidDataException NotJsonLines() => new(
        $"{_path} is not JSON Lines in UTF-8. Write each event on one line, as {HistoryLine.Form}, without a header. "
        + "To convert a JSON array, run: jq -c '.[]'");
}

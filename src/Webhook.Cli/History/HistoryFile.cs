using System.Text;

namespace Webhook.Cli.History;

/// <summary>Reads a JSON Lines file of events, one line at a time.</summary>
internal sealed class HistoryFile : IDisposable
{
    /// <summary>Four times the largest payload that a node reads.</summary>
    private const int MaxLineLength = 1024 * 1024;

    private readonly StreamReader _reader;
    private readonly char[] _buffer = new char[1024];
    private readonly StringBuilder _line = new();
    private readonly string _path;
    private readonly string _subscription;
    private readonly long _firstLine;
    private long _linesRead;
    private bool _hasContent;
    private ReadOnlyMemory<char> _unread;
    private bool _followsCarriageReturn;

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

    /// <summary>Whether reading has stopped at text that is not JSON Lines in UTF-8.</summary>
    public bool IsMalformed { get; private set; }

    public void Dispose() => _reader.Dispose();

    /// <summary>Returns the next line that is not blank; null at the end of the file.</summary>
    /// <exception cref="InvalidDataException">The file is not JSON Lines in UTF-8.</exception>
    public HistoryLine? Read()
    {
        while (ReadLine() is { } line)
        {
            // Concatenated files have a byte order mark at the start of each part.
            var text = line.TrimStart('\uFEFF').Trim();
            var isTooLong = line.Length > MaxLineLength;
            if (text.Length == 0 && !isTooLong)
            {
                _linesRead++;
                continue;
            }

            if (!_hasContent && (text is not ['{', _, ..] || text.Contains('\0', StringComparison.Ordinal)))
            {
                throw NotJsonLines();
            }

            if (!_hasContent && isTooLong)
            {
                throw Malformed(
                    $"Line {_linesRead + 1} of {_path} is longer than 1 MiB. Write each event on a line of its own, as "
                    + $"{HistoryLine.Form}.");
            }

            _hasContent = true;
            if (++_linesRead >= _firstLine)
            {
                return isTooLong ? HistoryLine.TooLong(_linesRead) : HistoryLine.Parse(_linesRead, text, _subscription);
            }
        }

        return null;
    }

    /// <summary>Truncates a line just beyond the limit, because a whole file can be one line.</summary>
    private string? ReadLine()
    {
        _line.Clear();
        while (FillBuffer())
        {
            if (_followsCarriageReturn && _unread.Span[0] == '\n')
            {
                _unread = _unread[1..];
            }

            var end = _unread.Span.IndexOfAny('\r', '\n');
            var length = end < 0 ? _unread.Length : end;
            _line.Append(_unread[..Math.Min(length, MaxLineLength + 1 - _line.Length)]);
            _followsCarriageReturn = end >= 0 && _unread.Span[end] == '\r';
            _unread = end < 0 ? ReadOnlyMemory<char>.Empty : _unread[(end + 1)..];

            // An overlong first line refuses the file, so its end does not matter.
            if (end >= 0 || (!_hasContent && _line.Length > MaxLineLength))
            {
                return _line.ToString();
            }
        }

        return _line.Length == 0 ? null : _line.ToString();
    }

    /// <summary>Returns false at the end of the file.</summary>
    private bool FillBuffer()
    {
        try
        {
            if (_unread.IsEmpty)
            {
                _unread = _buffer.AsMemory(0, _reader.Read(_buffer, 0, _buffer.Length));
            }

            return !_unread.IsEmpty;
        }
        catch (DecoderFallbackException)
        {
            throw Malformed(
                $"{_path} has text that is not UTF-8, in line {_linesRead + 1} or soon after. Save the file as UTF-8.");
        }
    }

    private InvalidDataException NotJsonLines() => Malformed(
        $"{_path} is not JSON Lines in UTF-8. Write each event on one line, as {HistoryLine.Form}, without a header. "
        + "To convert a JSON array, run: jq -c '.[]'");

    private InvalidDataException Malformed(string message)
    {
        IsMalformed = true;
        return new InvalidDataException(message);
    }
}

using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Webhook.Cluster.Telemetry;

/// <summary>Replaces standard output and standard error, so that logging never blocks on a slow reader.</summary>
/// <remarks>
/// .NET's console logger also has a queue, but by default it blocks when the queue is full, and it writes on the caller's thread
/// after a write has failed. Its <c>DropWrite</c> mode is no substitute: it does not expose the number of dropped lines, which
/// the metric <c>webhook.log.dropped</c> reports.
/// </remarks>
internal sealed class NonBlockingConsole
{
    private readonly NonBlockingWriter[] _writers =
        [new(WriterTo(1), Console.OutputEncoding), new(WriterTo(2), Console.OutputEncoding)];

    /// <summary>The number of lines dropped since startup.</summary>
    public long Dropped => _writers.Sum(w => w.Dropped);

    /// <summary>Replaces <see cref="Console.Out"/> and <see cref="Console.Error"/> until the process ends.</summary>
    public static NonBlockingConsole Install()
    {
        var console = new NonBlockingConsole();
        Console.SetOut(console._writers[0]);
        Console.SetError(console._writers[1]);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Array.ForEach(console._writers, w => w.Flush());
        return console;
    }

    /// <summary>Registers a callback that receives the number of dropped lines once output flows again.</summary>
    public void OnRecovered(Action<long> callback) => Array.ForEach(_writers, w => w.Recovered = callback);

    /// <summary>
    /// Bypasses .NET's console stream on Unix, which locks <see cref="Console.Out"/> while writing and so blocks all other
    /// writers.
    /// </summary>
    private static Func<ReadOnlySpan<byte>, int> WriterTo(int descriptor)
    {
        if (!OperatingSystem.IsWindows())
        {
            return bytes => Write(descriptor, bytes);
        }

        var stream = descriptor == 1 ? Console.OpenStandardOutput() : Console.OpenStandardError();
        return bytes =>
        {
            stream.Write(bytes);
            return bytes.Length;
        };
    }

    private static int Write(int descriptor, ReadOnlySpan<byte> bytes)
    {
        const int Interrupted = 4;
        const int FullOnLinux = 11;
        const int FullOnMacOs = 35;
        while (true)
        {
            var written = Write(descriptor, ref MemoryMarshal.GetReference(bytes), bytes.Length);
            if (written >= 0)
            {
                return (int)written;
            }

            switch (Marshal.GetLastPInvokeError())
            {
                case Interrupted:
                    break;
                case FullOnLinux or FullOnMacOs:
                    // EAGAIN: the parent process made the pipe non-blocking.
                    Thread.Sleep(TimeSpan.FromMilliseconds(20));
                    break;
                default:
                    throw new IOException(Marshal.GetLastPInvokeErrorMessage());
            }
        }
    }

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Write(int descriptor, ref byte bytes, nint count);
}

/// <summary>Writes text on a dedicated thread. If the output is too slow or fails, lines are dropped and counted.</summary>
internal sealed class NonBlockingWriter : TextWriter
{
    /// <summary>The buffer's size in bytes: about 10,000 lines.</summary>
    public const int Capacity = 2 << 20;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly BlockingCollection<byte[]> _lines = [];
    private readonly Func<ReadOnlySpan<byte>, int> _write;
    private long _buffered;
    private long _dropped;
    private long _reported;
    private bool _isMidLine;

    /// <summary>Starts the writer thread.</summary>
    /// <param name="write">Writes some of the bytes and returns how many. May block, and throws on failure.</param>
    /// <param name="encoding">The encoding of the text.</param>
    public NonBlockingWriter(Func<ReadOnlySpan<byte>, int> write, Encoding encoding)
        : base(CultureInfo.InvariantCulture)
    {
        _write = write;
        Encoding = encoding;
        new Thread(Run) { IsBackground = true, Name = "console" }.Start();
    }

    public override Encoding Encoding { get; }

    /// <summary>The number of lines dropped so far.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Called with the number of newly dropped lines once the buffer has drained.</summary>
    public Action<long>? Recovered { get; set; }

    public override void Write(char value) => Write([value], 0, 1);

    public override void Write(char[] buffer, int index, int count) => Add(Encoding.GetBytes(buffer, index, count));

    public override void Write(string? value) => Add(Encoding.GetBytes(value ?? ""));

    public override void WriteLine(string? value) => Write(value + NewLine);

    /// <summary>Waits up to one second for the buffer to drain.</summary>
    public override void Flush() => SpinWait.SpinUntil(() => Interlocked.Read(ref _buffered) == 0, FlushTimeout);

    private void Add(byte[] line)
    {
        if (Interlocked.Add(ref _buffered, line.Length) <= Capacity)
        {
            _lines.Add(line);
            return;
        }

        Interlocked.Add(ref _buffered, -line.Length);
        Interlocked.Increment(ref _dropped);
    }

    private void Run()
    {
        foreach (var line in _lines.GetConsumingEnumerable())
        {
            var isWritten = TryWrite(line);
            if (Interlocked.Add(ref _buffered, -line.Length) == 0 && isWritten && Dropped is var dropped && dropped > _reported)
            {
                var more = dropped - _reported;
                _reported = dropped;
                Recovered?.Invoke(more);
            }
        }
    }

    private bool TryWrite(byte[] line)
    {
        var written = 0;
        try
        {
            if (_isMidLine)
            {
                _write("\n"u8);
                _isMidLine = false;
            }

            while (written < line.Length)
            {
                written += _write(line.AsSpan(written));
            }

            return true;
        }
        catch (IOException)
        {
            // A full disk can accept part of a line. If so, start the next write with a line break.
            _isMidLine |= written > 0;
            Interlocked.Increment(ref _dropped);
            return false;
        }
    }
}

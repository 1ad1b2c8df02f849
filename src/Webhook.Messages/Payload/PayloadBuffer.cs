using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Webhook.Messages;

/// <summary>
/// A reusable per-thread buffer for writing payloads. It grows to fit the largest payload so far, whose size is bounded.
/// </summary>
internal static class PayloadBuffer
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _bytes;

    [ThreadStatic]
    private static Utf8JsonWriter? _writer;

    /// <summary>Clears this thread's buffer and returns its writer.</summary>
    public static Utf8JsonWriter Begin()
    {
        Initialize();
        _bytes.ResetWrittenCount();
        _writer.Reset();
        return _writer;
    }

    /// <summary>Returns the bytes written since <see cref="Begin"/>. They are valid until this thread calls it again.</summary>
    public static ReadOnlySpan<byte> End()
    {
        Initialize();
        _writer.Flush();
        return _bytes.WrittenSpan;
    }

    [MemberNotNull(nameof(_bytes), nameof(_writer))]
    private static void Initialize()
    {
        _bytes ??= new ArrayBufferWriter<byte>(1024);
        _writer ??= new Utf8JsonWriter(_bytes, PayloadJson.WriterOptions);
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Unicode;
using Webhook.Cluster.Problems;

namespace Webhook.Cluster.Api.Requests;

/// <summary>Reads and validates JSON request bodies.</summary>
internal static class JsonBody
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 16 };

    /// <summary>
    /// Reads the whole body. Fails with 415 if the content type is not JSON, or 413 if the body exceeds <paramref name="limit"/>.
    /// </summary>
    public static async Task<(byte[]? Bytes, IResult? Problem)> ReadAsync(HttpContext context, int limit)
    {
        var (bytes, problem) = await ReadPrefixAsync(context, limit + 1);
        return bytes?.Length > limit
            ? (null, Problem.TooLarge(limit))
            : (bytes, problem);
    }

    /// <summary>
    /// Reads the first <paramref name="length"/> bytes of the body. Fails with 415 if the content type is not JSON.
    /// </summary>
    public static async Task<(byte[]? Bytes, IResult? Problem)> ReadPrefixAsync(HttpContext context, int length)
    {
        if (!context.Request.HasJsonContentType())
        {
            return (null, Problem.NotJson);
        }

        RequestErrors.DisableServerLimit(context);
        using var buffer = new MemoryStream((int)Math.Min(context.Request.ContentLength ?? 0, length));
        var reader = context.Request.BodyReader;
        while (true)
        {
            var read = await reader.ReadAsync(context.RequestAborted);
            var taken = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, length - buffer.Length));
            foreach (var segment in taken)
            {
                buffer.Write(segment.Span);
            }

            reader.AdvanceTo(taken.End);
            if (read.IsCompleted || buffer.Length == length)
            {
                return (buffer.Length == buffer.Capacity ? buffer.GetBuffer() : buffer.ToArray(), null);
            }
        }
    }

    /// <summary>
    /// Parses the body as a JSON object. Fails if the object has a field that is not in <paramref name="known"/>.
    /// </summary>
    public static Task<(JsonElement Object, IResult? Problem)> ReadObjectAsync(HttpContext context, params string[] known) =>
        ReadObjectAsync(context, limit: 64 * 1024, known);

    /// <inheritdoc cref="ReadObjectAsync(HttpContext, string[])" />
    public static async Task<(JsonElement Object, IResult? Problem)> ReadObjectAsync(
        HttpContext context, int limit, string[] known)
    {
        var (bytes, problem) = await ReadAsync(context, limit);
        if (problem is not null)
        {
            return (default, problem);
        }

        try
        {
            // The parser accepts invalid UTF-8 inside a string and throws only when that string is read.
            if (!Utf8.IsValid(bytes))
            {
                return (default, Problem.Create(StatusCodes.Status400BadRequest, null, "The request body is not valid UTF-8."));
            }

            // Windows editors and shells start files with a byte order mark.
            using var document = JsonDocument.Parse(
                bytes.AsMemory(bytes.AsSpan().StartsWith("\ufeff"u8) ? "\ufeff"u8.Length : 0), Strict);
            var root = document.RootElement.Clone();
            if (root.ValueKind != JsonValueKind.Object)
            {
                return (
                    default,
                    Problem.Create(
                        StatusCodes.Status400BadRequest, null, "The request body must be a JSON object: {\"field\": value, …}."));
            }

            var unknown = root.EnumerateObject().Select(p => p.Name)
                .FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal));
            return unknown is null
                ? (root, null)
                : (default, Problem.Invalid(unknown, $"Unknown field. Valid fields: {string.Join(", ", known)}."));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return (default, Malformed(e));
        }
    }

    /// <summary>The 400 response for a parser's exception, whose own message may quote the body.</summary>
    public static IResult Malformed(Exception error)
    {
        var place = error is JsonException json ? $" near line {json.LineNumber + 1}, byte {json.BytePositionInLine + 1}" : "";
        return Problem.Create(StatusCodes.Status400BadRequest, null, $"Invalid JSON in the request body{place}.");
    }

    /// <summary>Reads a Boolean field. A missing or null field is false.</summary>
    /// <returns>False if the field has another type.</returns>
    public static bool TryReadFlag(JsonElement body, string field, out bool flag)
    {
        flag = body.TryGetProperty(field, out var value) && value.ValueKind == JsonValueKind.True;
        return flag || value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null or JsonValueKind.False;
    }

    /// <summary>Reads a string field, which may be missing or null.</summary>
    /// <returns>False if the field has another type.</returns>
    public static bool TryReadOptionalText(JsonElement body, string field, out string? text)
    {
        text = null;
        return !body.TryGetProperty(field, out var value)
            || value.ValueKind == JsonValueKind.Null
            || TryReadText(value, out text);
    }

    /// <summary>
    /// Reads a JSON string. Returns false for other types, and for a string with a lone surrogate, which parses but cannot be
    /// decoded.
    /// </summary>
    public static bool TryReadText(JsonElement value, [NotNullWhen(true)] out string? text)
    {
        text = null;
        if (value.ValueKind != JsonValueKind.String)
        {
            return false;
        }

        try
        {
            text = value.GetString()!;
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}

using System.Text.Json;

namespace Webhook.Messages;

/// <summary>
/// Produces the JSON payload that is delivered to endpoints, from a <see cref="LessonCompleted"/> or from raw JSON.
/// </summary>
public static class LessonPayload
{
    /// <summary>
    /// The maximum size of the input. It exceeds the payload limit because canonicalization removes whitespace and escapes.
    /// </summary>
    internal const int MaxJsonBytes = 4 * Limits.PayloadBytes;

    /// <summary>The maximum number of errors listed in one rejection.</summary>
    private const int MaxListedErrors = 20;

    /// <summary>
    /// Renders <paramref name="lesson"/> as UTF-8 JSON without validating it. Unpaired surrogates are replaced with U+FFFD.
    /// </summary>
    public static byte[] Render(LessonCompleted lesson)
    {
        ArgumentNullException.ThrowIfNull(lesson);
        PayloadWriter.Write(PayloadBuffer.Begin(), lesson);
        return PayloadBuffer.End().ToArray();
    }

    /// <summary>Converts <paramref name="lesson"/> to its wire format without validating it.</summary>
    public static RenderedEvent ToRendered(LessonCompleted lesson)
    {
        ArgumentNullException.ThrowIfNull(lesson);
        return new RenderedEvent(lesson.SubscriptionId, lesson.EventId, Render(lesson));
    }

    /// <summary>Validates <paramref name="json"/> and converts it to canonical form. Invalid input never throws.</summary>
    /// <param name="json">JSON in UTF-8 or UTF-16, with or without a byte order mark.</param>
    /// <param name="canonical">
    /// The canonical payload: fields in a fixed order, empty optional fields omitted, timestamps in UTC and custom fields
    /// unchanged. Null if the payload is invalid.
    /// </param>
    /// <returns>Null if the payload is valid. Otherwise, the first invalid field and a message that lists all errors.</returns>
    public static PayloadFault? Parse(ReadOnlyMemory<byte> json, out byte[]? canonical) =>
        Read(json, out canonical) is { Count: > 0 } errors ? Join(errors) : null;

    /// <summary>Like <see cref="Parse"/>, but returns each error separately. The list is empty if the payload is valid.</summary>
    internal static IReadOnlyList<PayloadFault> Read(ReadOnlyMemory<byte> json, out byte[]? canonical)
    {
        canonical = null;
        try
        {
            if (json.Length > MaxJsonBytes)
            {
                return [TooLarge($"more than {MaxJsonBytes}", json.Span[..MaxJsonBytes])];
            }

            if (PayloadText.TryDecodeKeepingNaN(json, out var text) is { } undecodable)
            {
                return [new PayloadFault("", undecodable)];
            }

            if (text.IsEmpty)
            {
                return [new PayloadFault("", "The payload is empty. Send a JSON object with user, lesson and completed_at.")];
            }

            var errors = PayloadReader.Copy(PayloadText.WithoutNaN(text), PayloadBuffer.Begin());
            if (HasNaNInData(text))
            {
                const string detail = "The value contains NaN, which is not valid JSON. Use a number or null.";
                (errors ??= []).Add(new PayloadFault("data", detail));
            }

            if (errors is not null)
            {
                return errors;
            }

            var written = PayloadBuffer.End();
            if (written.Length > Limits.PayloadBytes)
            {
                return [TooLarge($"{written.Length}", written)];
            }

            canonical = written.ToArray();
            return [];
        }
        catch (JsonException e)
        {
            var place = e is { LineNumber: { } line, BytePositionInLine: { } column }
                ? $" at line {line + 1}, byte {column + 1}"
                : "";
            return [new PayloadFault("", $"The payload is not well-formed JSON{place}. Fix the syntax.")];
        }
        catch (InvalidTimeZoneException)
        {
            return [Unchecked("cannot read its time zone data. Check its open file limit, and that tzdata is installed")];
        }
        catch (Exception e) when (e is IOException or TypeInitializationException or TypeLoadException or BadImageFormatException)
        {
            return [Unchecked("cannot load a part of its program. Check its open file limit, and restart it")];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Letting the exception escape would fail the other events in the same batch.
            return [new PayloadFault("", "The payload contains an unreadable value. Compare it with the sample payload.")];
        }
    }

    /// <summary>
    /// Returns the payload as strict UTF-8 JSON with all its fields, which is safe to embed in a batch. Returns null if it has
    /// an error that a node would find too, or exceeds the size limit.
    /// </summary>
    internal static byte[]? CompactWithUnknownFields(ReadOnlyMemory<byte> json)
    {
        if (Read(json, out _).Any(error => error.Problem != FieldProblem.Unknown && !error.IsUnchecked)
            || PayloadText.TryDecodeKeepingNaN(json, out var text) is not null)
        {
            return null;
        }

        try
        {
            if (HasNaNInData(text))
            {
                return null;
            }

            var options = new JsonDocumentOptions { AllowTrailingCommas = true };
            using var document = JsonDocument.Parse(PayloadText.WithoutNaN(text), options);
            document.WriteTo(PayloadBuffer.Begin());
            var written = PayloadBuffer.End();
            return written.Length <= Limits.PayloadBytes ? written.ToArray() : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            // An unknown field's value is nested too deeply, or is unreadable.
            return null;
        }
    }

    /// <summary>
    /// Merges one or more errors into a single error, with the first error's field and a message that lists them all.
    /// </summary>
    internal static PayloadFault Join(IReadOnlyList<PayloadFault> errors)
    {
        if (errors.Count == 1)
        {
            return errors[0];
        }

        var named = string.Join(
            ' ', errors.Take(MaxListedErrors).Select(f => f.Field.Length == 0 ? f.Detail : $"{f.Field}: {f.Detail}"));
        var others = errors.Count > MaxListedErrors ? $" {errors.Count - MaxListedErrors} more are not listed." : "";
        return errors[0] with { Detail = $"{errors.Count} fields are invalid. {named}{others}", TooLarge = false };
    }

    /// <summary>Elsewhere, NaN counts as a missing value. In <c>data</c>, nothing says whether a value is optional.</summary>
    /// <exception cref="JsonException">The JSON is malformed.</exception>
    private static bool HasNaNInData(ReadOnlyMemory<byte> json)
    {
        var masked = PayloadText.MaskNaN(json);
        if (masked.Equals(json) || !EventType.IsTyped(masked.Span))
        {
            return false;
        }

        var reader = PayloadJson.Open(masked.Span);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isData = reader.ValueTextEquals("data"u8);
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            var isObject = reader.TokenType == JsonTokenType.StartObject;
            reader.Skip();
            var value = start..(int)reader.BytesConsumed;
            if (isData && isObject && !masked.Span[value].SequenceEqual(json.Span[value]))
            {
                return true;
            }
        }

        return false;
    }

    private static PayloadFault Unchecked(string cause) =>
        new("", $"The payload could not be validated, because the validating process {cause}. Then retry the event.")
        {
            IsUnchecked = true,
        };

    private static PayloadFault TooLarge(string bytes, ReadOnlySpan<byte> beginning)
    {
        var largest = PayloadJson.FindDominantField(beginning) is { Length: > 0 } field ? $", most of them in {field}" : "";
        return new("", $"The payload is {bytes} bytes{largest}; the limit is {Limits.PayloadBytes}.", TooLarge: true);
    }
}

/// <summary>A validation error in a payload.</summary>
/// <param name="Field">
/// The field's path, such as <c>lesson.retake_score</c>; empty if the error concerns the whole payload.
/// </param>
/// <param name="Detail">A human-readable description of the problem and its fix.</param>
/// <param name="TooLarge">Whether the payload's size is the only problem.</param>
public sealed record PayloadFault(string Field, string Detail, bool TooLarge = false)
{
    /// <summary>A <see cref="FieldProblem"/>; null if the field is present and known, but invalid.</summary>
    internal string? Problem { get; init; }

    /// <summary>Whether a fault of this machine ended the validation, so that the payload may be valid.</summary>
    internal bool IsUnchecked { get; init; }
}

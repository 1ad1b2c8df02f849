using System.Globalization;
using System.Text.Json;

namespace Webhook.Messages;

/// <summary>
/// Validates each type of value and writes it in canonical form. The input is well-formed JSON in valid UTF-8. Null and
/// placeholder values of optional fields are filtered out before a rule runs.
/// </summary>
internal static class PayloadRules
{
    /// <summary>
    /// The tolerance for a score, relative to its maximum. It covers the rounding error in sums of 32-bit floats.
    /// </summary>
    private const decimal RoundingError = 0.000001m;

    /// <summary>Copies a non-empty string.</summary>
    public static RuleResult Text(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer) =>
        value.Span.SequenceEqual("\"\""u8) || value.Span[0] == (byte)'n' ? RuleResult.Absent : TextOrEmpty(name, value, writer);

    /// <summary>Copies a string that may be empty. A number is converted to a string.</summary>
    public static RuleResult TextOrEmpty(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        switch (reader.TokenType)
        {
            case JsonTokenType.String when !reader.ValueIsEscaped:
                writer.WriteString(name, reader.ValueSpan);
                return RuleResult.Written;
            case JsonTokenType.String:
                writer.WriteString(name, reader.GetString());
                return RuleResult.Written;
            case JsonTokenType.Null:
                writer.WriteString(name, "");
                return RuleResult.Written;
            case JsonTokenType.Number when !HasExponent(reader):
                writer.WriteString(name, WithoutZeroFraction(reader.ValueSpan));
                return RuleResult.Written;
            case JsonTokenType.Number:
                return RuleResult.Invalid($"The number {ValueTexts.Describe(reader)} may have lost digits");
            default:
                return RuleResult.Invalid($"The value is {ValueTexts.Kind(reader)}");
        }
    }

    /// <summary>
    /// Copies an arbitrary object, removing only whitespace. Also accepts <c>[]</c>, which is how PHP encodes an empty map.
    /// </summary>
    public static RuleResult AnyObject(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (reader.TokenType == JsonTokenType.StartArray && reader.Read() && reader.TokenType == JsonTokenType.EndArray)
        {
            writer.WriteStartObject(name);
            writer.WriteEndObject();
            return RuleResult.Written;
        }

        if (reader.TokenType != JsonTokenType.StartObject || value.Span[0] != (byte)'{')
        {
            return RuleResult.Invalid($"The value is {ValueTexts.Kind(PayloadJson.Open(value.Span))}");
        }

        try
        {
            using var document = JsonDocument.Parse(value, PayloadJson.CustomFieldOptions);
            writer.WritePropertyName(name);
            document.RootElement.WriteTo(writer);
            return RuleResult.Written;
        }
        catch (JsonException)
        {
            return RuleResult.Invalid(PayloadJson.ExplainCustomFieldError(value.Span));
        }
    }

    /// <summary>Copies the name of an event type.</summary>
    public static RuleResult TypeName(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (reader.TokenType == JsonTokenType.Null)
        {
            return RuleResult.Absent;
        }

        var type = reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
        if (type == EventType.Lesson)
        {
            return RuleResult.Invalid($"The type {EventType.Lesson} is reserved") with
            {
                Hint = "Send a lesson without a type, with user, lesson and completed_at",
            };
        }

        if (!EventType.IsValid(type))
        {
            return RuleResult.Invalid(EventType.DescribeExcessLength(type) ?? $"The value is {ValueTexts.Describe(reader)}");
        }

        writer.WriteString(name, type);
        return RuleResult.Written;
    }

    /// <summary>Copies a typed event's own fields. A learner must not be among them, because an erasure would leave it.</summary>
    public static RuleResult Data(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        var isObject = reader.TokenType == JsonTokenType.StartObject;
        while (isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (string.Equals(reader.GetString(), "user", StringComparison.OrdinalIgnoreCase))
            {
                return RuleResult.Invalid("Erasures would leave a learner in data") with
                {
                    Part = ".user",
                    Hint = "Move user to the top level",
                };
            }

            reader.Skip();
        }

        return AnyObject(name, value, writer);
    }

    /// <summary>Copies an integer from 0 to 100.</summary>
    public static RuleResult IntegerPercent(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (!TryScore(reader, 100, out var percent) || Math.Abs(percent - Math.Round(percent)) > 100 * RoundingError)
        {
            return InvalidUnlessPlaceholder(reader, $"The value is {ValueTexts.Describe(reader)}");
        }

        writer.WriteNumber(name, (int)Math.Round(percent));
        return RuleResult.Written;
    }

    /// <summary>Copies a decimal from 0 to 100, preserving its formatting.</summary>
    public static RuleResult Percent(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer) =>
        Score(name, value, writer, 100);

    /// <summary>Copies a decimal from 0 to 1, preserving its formatting.</summary>
    public static RuleResult Fraction(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer) =>
        Score(name, value, writer, 1);

    /// <summary>Copies a timestamp, converted to UTC. A sentinel date such as 1970-01-01 counts as missing.</summary>
    public static RuleResult Date(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (ValueTexts.IsPlaceholder(reader))
        {
            return RuleResult.Absent;
        }

        if (DateReader.Read(reader, out var at) is { } problem)
        {
            return InvalidUnlessPlaceholder(reader, problem);
        }

        if (at is not { } moment)
        {
            return RuleResult.Absent;
        }

        writer.WritePropertyName(name);
        PayloadWriter.WriteUtc(writer, moment);
        return RuleResult.Written;
    }

    /// <summary>Copies an absolute http or https URL.</summary>
    public static RuleResult Url(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (reader.TokenType != JsonTokenType.String)
        {
            return RuleResult.Invalid($"The value is {ValueTexts.Kind(reader)}");
        }

        var text = reader.GetString()!.Trim();
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || (url.Scheme != Uri.UriSchemeHttps && url.Scheme != Uri.UriSchemeHttp))
        {
            return InvalidUnlessPlaceholder(reader, "The value is not an absolute http or https URL");
        }

        writer.WriteString(name, text);
        return RuleResult.Written;
    }

    private static RuleResult Score(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer, decimal max)
    {
        var reader = PayloadJson.Open(value.Span);
        if (reader.TokenType == JsonTokenType.Number
            && !HasExponent(reader)
            && reader.TryGetDecimal(out var number)
            && number >= 0
            && number <= max)
        {
            writer.WritePropertyName(name);
            writer.WriteRawValue(value.Span, skipInputValidation: true);
            return RuleResult.Written;
        }

        if (!TryScore(reader, max, out var score))
        {
            return InvalidUnlessPlaceholder(reader, $"The value is {ValueTexts.Describe(reader)}");
        }

        writer.WriteNumber(name, score);
        return RuleResult.Written;
    }

    /// <summary>
    /// Reads a number from 0 to <paramref name="max"/>, also as text with a decimal comma or a percent sign. A value that is out
    /// of range by a rounding error is clamped.
    /// </summary>
    private static bool TryScore(Utf8JsonReader value, decimal max, out decimal score)
    {
        score = 0;
        if (ValueTexts.ScalarText(value) is not { } text)
        {
            return false;
        }

        var isPercentage = text.EndsWith('%');
        text = text.TrimEnd('%').TrimEnd();
        // Three digits after a comma could be thousands, except in a fraction such as 0,875.
        var isFraction = max == 1 && !isPercentage;
        if (text.IndexOf(',', StringComparison.Ordinal) is >= 0 and var comma && (isFraction || text.Length - comma != 4))
        {
            text = text.Replace(',', '.');
        }

        const NumberStyles styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        if (!decimal.TryParse(text, styles, CultureInfo.InvariantCulture, out var number))
        {
            return false;
        }

        if (isPercentage && max == 1)
        {
            number /= 100;
        }

        score = Math.Clamp(number, 0, max);
        return Math.Abs(number - score) <= max * RoundingError;
    }

    private static RuleResult InvalidUnlessPlaceholder(Utf8JsonReader value, string problem) =>
        ValueTexts.IsSpreadsheetPlaceholder(value) ? RuleResult.Absent : RuleResult.Invalid(problem);

    private static bool HasExponent(Utf8JsonReader number) => number.ValueSpan.ContainsAny((byte)'e', (byte)'E');

    public static ReadOnlySpan<byte> WithoutZeroFraction(ReadOnlySpan<byte> number) =>
        number.IndexOf((byte)'.') is >= 0 and var point && !number[(point + 1)..].ContainsAnyExcept((byte)'0')
            ? number[..point]
            : number;
}

using System.Globalization;
using System.Text.Json;

namespace Webhook.Messages;

/// <summary>
/// How each kind of value is written in canonical form. A rule gets a value's JSON, which is well-formed and valid UTF-8. It does
/// not get the value of an optional field that says that there is none.
/// </summary>
internal static class PayloadRules
{
    /// <summary>Tolerance of a score, relative to its maximum. Sums of 32-bit floats are off by less.</summary>
    private const decimal RoundingError = 0.000001m;

    /// <summary>Text that is not empty.</summary>
    public static RuleResult Text(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer) =>
        value.Span.SequenceEqual("\"\""u8) || value.Span[0] == (byte)'n' ? RuleResult.Absent : TextOrEmpty(name, value, writer);

    /// <summary>Text that may be empty. A number is taken as its digits.</summary>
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
                return RuleResult.Wrong($"It is the number {ValueTexts.Shown(reader)}, which may have lost digits");
            default:
                return RuleResult.Wrong($"It is {ValueTexts.Kind(reader)}");
        }
    }

    /// <summary>An object of any values, written as it was but for white space. PHP writes an empty one as an array.</summary>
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
            return RuleResult.Wrong($"It is {ValueTexts.Kind(PayloadJson.Open(value.Span))}");
        }

        try
        {
            using var document = JsonDocument.Parse(value, PayloadJson.ReadingAny);
            writer.WritePropertyName(name);
            document.RootElement.WriteTo(writer);
            return RuleResult.Written;
        }
        catch (JsonException)
        {
            return RuleResult.Wrong(PayloadJson.FaultOfAny(value.Span));
        }
    }

    /// <summary>A whole number from 0 to 100.</summary>
    public static RuleResult WholePercent(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (!TryScore(reader, 100, out var percent) || Math.Abs(percent - Math.Round(percent)) > 100 * RoundingError)
        {
            return RuleResult.Wrong($"It is {ValueTexts.Shown(reader)}");
        }

        writer.WriteNumber(name, (int)Math.Round(percent));
        return RuleResult.Written;
    }

    /// <summary>A decimal number from 0 to 100, its text kept.</summary>
    public static RuleResult Percent(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer) =>
        Score(name, value, writer, 100);

    /// <summary>A decimal number from 0 to 1, its text kept.</summary>
    public static RuleResult Fraction(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer) =>
        Score(name, value, writer, 1);

    /// <summary>A moment, written as UTC. One that was never set counts as absent.</summary>
    public static RuleResult Date(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (ValueTexts.SaysNothing(reader))
        {
            return RuleResult.Absent;
        }

        if (DateReader.TryRead(reader, out var at) is { } problem)
        {
            return RuleResult.Wrong(problem);
        }

        if (at is not { } moment)
        {
            return RuleResult.Absent;
        }

        writer.WritePropertyName(name);
        PayloadWriter.WriteUtc(writer, moment);
        return RuleResult.Written;
    }

    /// <summary>An absolute http or https URL.</summary>
    public static RuleResult WebAddress(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer)
    {
        var reader = PayloadJson.Open(value.Span);
        if (reader.TokenType != JsonTokenType.String)
        {
            return RuleResult.Wrong($"It is {ValueTexts.Kind(reader)}");
        }

        var text = reader.GetString()!.Trim();
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || (url.Scheme != Uri.UriSchemeHttps && url.Scheme != Uri.UriSchemeHttp))
        {
            return RuleResult.Wrong("It is not an absolute http or https URL");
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
            return RuleResult.Wrong($"It is {ValueTexts.Shown(reader)}");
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
        if (ValueTexts.OfScalar(value) is not { } text)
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

    private static bool HasExponent(Utf8JsonReader number) => number.ValueSpan.ContainsAny((byte)'e', (byte)'E');

    private static ReadOnlySpan<byte> WithoutZeroFraction(ReadOnlySpan<byte> number) =>
        number.IndexOf((byte)'.') is >= 0 and var point && !number[(point + 1)..].ContainsAnyExcept((byte)'0')
            ? number[..point]
            : number;
}

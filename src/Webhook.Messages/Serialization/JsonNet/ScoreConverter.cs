using System.Globalization;
using Newtonsoft.Json;

namespace Webhook.Messages.Serialization;

/// <summary>Keeps Json.NET from storing the score <c>90</c> as <c>90.0</c>, which would be a different payload.</summary>
internal sealed class ScoreConverter : JsonConverter<decimal?>
{
    public override bool CanRead => false;

    public static decimal? Parse(string? text) =>
        string.IsNullOrEmpty(text) ? null : decimal.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);

    public override void WriteJson(JsonWriter writer, decimal? value, JsonSerializer serializer)
    {
        if (value is { Scale: 0 } and >= long.MinValue and <= long.MaxValue)
        {
            writer.WriteValue((long)value);
            return;
        }

        writer.WriteValue(value);
    }

    public override decimal? ReadJson(
        JsonReader reader, Type objectType, decimal? existingValue, bool hasExistingValue, JsonSerializer serializer) =>
        throw new NotSupportedException();
}

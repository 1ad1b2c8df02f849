using System.Text;

namespace Webhook.Domain;

/// <summary>A typed event with all fields, for a type that has no example in the catalog.</summary>
internal static class SampleEvent
{
    /// <param name="type">A valid name, which needs no escaping.</param>
    public static byte[] Create(string type) => Encoding.UTF8.GetBytes(
        $$"""{"type":"{{type}}","timestamp":"2015-04-28T14:36:24.839Z","user":{"ext_uid":"1234567890","id":"1","""
            + "\"name\":\"Sample Sampleson\",\"email\":\"sample@example.com\","
            + "\"custom_fields\":{\"Custom Field Name\":\"Custom Field Value é\"}},\"data\":{\"sample\":true}}");
}

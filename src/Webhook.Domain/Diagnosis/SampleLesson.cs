namespace Webhook.Domain;

/// <summary>
/// Payloads for test requests, with an obviously fictional learner. The non-ASCII letter shows whether the receiver decodes text
/// correctly.
/// </summary>
internal static class SampleLesson
{
    /// <summary>A payload with all fields.</summary>
    public static readonly ReadOnlyMemory<byte> Payload = (byte[])
        [
            .. """{"user":{"ext_uid":"1234567890","id":"1","name":"Sample Sampleson","email":"sample@example.com","""u8,
            .. "\"custom_fields\":{\"Custom Field Name\":\"Custom Field Value é\"}},"u8,
            .. "\"lesson\":{\"id\":\"1000\",\"title\":\"A Sample Lesson\",\"retake_score\":85},"u8,
            .. "\"score\":1.0,\"score_percent\":100.0,"u8,
            .. "\"started_at\":\"2015-04-28T14:36:22Z\",\"completed_at\":\"2015-04-28T14:36:24Z\",\"via_path_id\":\"20\","u8,
            .. "\"assigned_at\":\"2015-04-28T14:36:18Z\",\"report_card_url\":\"https://example.com/report_cards/1\"}"u8,
        ];

    /// <summary>A payload with only the required fields.</summary>
    public static readonly ReadOnlyMemory<byte> Shortest =
        (byte[])
        [
            .. """{"user":{"id":"1","name":"Sample Sampleson","email":""},"lesson":{"id":"1000","title":"A Sample Lesson"},"""u8,
            .. "\"completed_at\":\"2015-04-28T14:36:24Z\"}"u8,
        ];
}

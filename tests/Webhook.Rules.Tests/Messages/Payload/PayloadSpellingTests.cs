using System.Text;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>Other languages, databases and editors encode the same event differently. All variants are delivered identically.</summary>
public sealed class PayloadSpellingTests
{
    private const string Canonical = """{"user":{"id":"1","name":"N","email":""},"lesson":{"id":"12","title":"T"},"completed_at":"2015-04-28T14:36:24Z"}""";

    private static string With(string part, string instead) =>
        Canonical.Contains(part, StringComparison.Ordinal) ? Canonical.Replace(part, instead, StringComparison.Ordinal) : throw new ArgumentException(part);

    private static string Sent(byte[] payload)
    {
        var fault = LessonPayload.Parse(payload, out var canonical);
        Assert.True(fault is null, $"{fault?.Field}: {fault?.Detail}");
        return Encoding.UTF8.GetString(canonical!);
    }

    private static string Sent(string payload) => Sent(Encoding.UTF8.GetBytes(payload));

    [Theory]
    [InlineData("\"id\":\"12\"", "\"id\":12")]
    [InlineData("\"id\":\"12\"", "\"id\":12.0")]
    [InlineData("\"email\":\"\"", "\"email\":null")]
    [InlineData(",\"email\":\"\"", "")]
    [InlineData("\"email\":\"\"", "\"email\":\"\",\"ext_uid\":\"\"")]
    [InlineData("\"email\":\"\"", "\"email\":\"\",\"custom_fields\":null")]
    [InlineData("\"title\":\"T\"", "\"title\":\"T\",\"retake_score\":\"\"")]
    [InlineData("\"completed_at\"", "\"score_percent\":\"NaN\",\"started_at\":\"\",\"assigned_at\":\"null\",\"report_card_url\":\" \",\"completed_at\"")]
    [InlineData("\"completed_at\"", "\"score_percent\": NaN,\"completed_at\"")]
    [InlineData("\"completed_at\"", "\"score\":null,\"via_path_id\":null,\"completed_at\"")]
    [InlineData("\"completed_at\"", "\"score\":\"\",\"via_path_id\":\"\",\"completed_at\"")]
    [InlineData("\"completed_at\"", "\"score\":NaN,\"via_path_id\":\"None\",\"completed_at\"")]
    [InlineData("24Z\"}", "24Z\",}")]
    public void Numeric_ids_and_empty_fields_are_normalized(string part, string instead) => Assert.Equal(Canonical, Sent(With(part, instead)));

    [Theory]
    [InlineData("0", "0")]
    [InlineData("1", "1")]
    [InlineData("0.50", "0.50")]
    [InlineData("0.8333333333333334", "0.8333333333333334")]
    [InlineData("1e-05", "0.00001")]
    [InlineData("1.0000000000000002", "1")]
    [InlineData("-1e-17", "0")]
    [InlineData("\"0.875\"", "0.875")]
    [InlineData("\"0,875\"", "0.875")]
    [InlineData("\"87.5%\"", "0.875")]
    [InlineData("\"1 %\"", "0.01")]
    public void Score_is_delivered_as_a_number_from_0_to_1(string given, string delivered) => Assert.Equal(
        With("\"completed_at\"", $"\"score\":{delivered},\"completed_at\""), Sent(With("{\"user\"", $"{{\"score\":{given},\"user\"")));

    [Theory]
    [InlineData("87.5")]
    [InlineData("1.0001")]
    [InlineData("-0.1")]
    [InlineData("\"101%\"")]
    [InlineData("79228162514264337593543950335")]
    [InlineData("\"high\"")]
    [InlineData("true")]
    public void Invalid_score_is_rejected_with_a_hint_at_score_percent(string given)
    {
        var fault = LessonPayload.Parse(Encoding.UTF8.GetBytes(With("{\"user\"", $"{{\"score\":{given},\"user\"")), out _);
        Assert.Equal("score", fault?.Field);
        Assert.Contains("score_percent", fault!.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"20\"")]
    [InlineData("20")]
    [InlineData("20.0")]
    public void Path_id_is_delivered_as_a_string(string given) =>
        Assert.Equal(With("24Z\"}", "24Z\",\"via_path_id\":\"20\"}"), Sent(With("{\"user\"", $"{{\"via_path_id\":{given},\"user\"")));

    [Fact]
    public void Empty_path_id_is_not_rendered()
    {
        var lesson = Lessons.Sample("customer-1", "event-1");
        Assert.Equal(LessonPayload.Render(lesson), LessonPayload.Render(lesson with { ViaPathId = "" }));
    }

    [Theory]
    [InlineData("NaT")]
    [InlineData("nan")]
    [InlineData("N/A")]
    [InlineData("\\N")]
    [InlineData("<NA>")]
    [InlineData("None")]
    public void Placeholder_omits_an_optional_field_but_is_kept_in_a_required_field(string word)
    {
        var json = $"\"{word.Replace("\\", "\\\\", StringComparison.Ordinal)}\"";
        Assert.Equal(Canonical, Sent(With("\"email\":\"\"", $"\"email\":{json},\"ext_uid\":{json},\"custom_fields\":{json}")
            .Replace("\"T\"", $"\"T\",\"retake_score\":{json}", StringComparison.Ordinal)
            .Replace(
                "\"completed_at\"",
                $"\"score_percent\":{json},\"started_at\":{json},\"assigned_at\":{json},\"report_card_url\":{json},\"completed_at\"",
                StringComparison.Ordinal)));
        Assert.Equal(With("\"T\"", json), Sent(With("\"T\"", json)));
        Assert.Equal("completed_at", LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"2015-04-28T14:36:24Z\"", json)), out _)?.Field);
    }

    [Theory]
    [InlineData("n/a")]
    [InlineData("N/a")]
    [InlineData("#N/A")]
    [InlineData("#n/a")]
    [InlineData("-")]
    [InlineData(" - ")]
    public void Spreadsheet_placeholder_omits_an_optional_date_score_or_URL_but_is_kept_in_text(string word)
    {
        var json = $"\"{word}\"";
        Assert.Equal(Canonical, Sent(With("\"T\"", $"\"T\",\"retake_score\":{json}").Replace(
            "\"completed_at\"",
            $"\"score\":{json},\"score_percent\":{json},\"started_at\":{json},\"assigned_at\":{json},\"report_card_url\":{json},\"completed_at\"",
            StringComparison.Ordinal)));
        Assert.Contains($"\"email\":{json}", Sent(With("\"email\":\"\"", $"\"email\":{json}")), StringComparison.Ordinal);
        Assert.Contains($"\"ext_uid\":{json}", Sent(With("\"email\":\"\"", $"\"ext_uid\":{json}")), StringComparison.Ordinal);
        Assert.Equal("completed_at", LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"2015-04-28T14:36:24Z\"", json)), out _)?.Field);
    }

    [Theory]
    [InlineData("2015-04-28T14:36:24z")]
    [InlineData("2015-04-28T16:36:24+0200")]
    [InlineData("2015-04-28T16:36:24+02")]
    [InlineData("2015-04-28 14:36:24 UTC")]
    [InlineData("2015-04-28 14:36:24 +0000")]
    [InlineData("2015-04-28 14:36:24.000000+00:00")]
    [InlineData("2015-04-28 14:36:24.000000000 +0000 UTC m=+0.012345")]
    [InlineData("2015-04-28T16:36:24+02:00[Europe/Berlin]")]
    [InlineData("2015-04-28T14:36:24.000000000Z[UTC]")]
    [InlineData("20150428T143624Z")]
    [InlineData("2015/04/28 14:36:24Z")]
    [InlineData("Tue, 28 Apr 2015 14:36:24 GMT")]
    [InlineData("Tue, 28 Apr 2015 14:36:24 -0000")]
    [InlineData("Tuesday, 28-Apr-2015 14:36:24 UTC")]
    [InlineData("Tue, 28 Apr 15 14:36:24 +0000")]
    [InlineData("Tue Apr 28 14:36:24 UTC 2015")]
    [InlineData("Tue Apr 28 16:36:24 CEST 2015")]
    [InlineData("Tue Apr 28 2015 16:36:24 GMT+0200 (Central European Summer Time)")]
    [InlineData("Apr 28, 2015, 2:36:24 PM UTC")]
    [InlineData("28.04.2015 16:36:24 +02:00")]
    [InlineData("04/28/2015 14:36:24 +00:00")]
    [InlineData("4/28/2015 2:36:24 PM +00:00")]
    [InlineData("/Date(1430231784000)/")]
    [InlineData("/Date(1430231784000+0200)/")]
    [InlineData("1430231784")]
    [InlineData(" 2015-04-28T14:36:24Z\n")]
    [InlineData("٢٠١٥-٠٤-٢٨T١٤:٣٦:٢٤Z")]
    [InlineData("۲۰۱۵-۰۴-۲۸ ۱۸:۰۶:۲۴+۰۳:۳۰")]
    [InlineData("２０１５-０４-２８T１４:３６:２４Z")]
    [InlineData("2015-04-28T16:36:24+𞥐𞥒:𞥐𞥐")]
    public void Common_date_formats_are_accepted(string text) =>
        Assert.Equal(Canonical, Sent(With("2015-04-28T14:36:24Z", text.Replace("\n", "\\n", StringComparison.Ordinal))));

    [Theory]
    [InlineData("1430231784")]
    [InlineData("1430231784.000")]
    [InlineData("1430231784000")]
    [InlineData("1.430231784E9")]
    [InlineData("""{"date":"2015-04-28 14:36:24.000000","timezone_type":3,"timezone":"UTC"}""")]
    [InlineData("""{"date":"2015-04-28 16:36:24.000000","timezone_type":1,"timezone":"+02:00"}""")]
    public void Unix_time_and_PHP_DateTime_objects_are_accepted(string json) => Assert.Equal(Canonical, Sent(With("\"2015-04-28T14:36:24Z\"", json)));

    [Theory]
    [InlineData("\"2015-04-28 16:36:24 Europe/Berlin\"", null)]
    [InlineData("""{"date":"2015-04-28 16:36:24.000000","timezone_type":3,"timezone":"Europe/Berlin"}""", null)]
    [InlineData("\"2015-10-25 02:30:00 Europe/Berlin\"", "twice")]
    public void Time_zone_name_is_accepted_if_the_system_knows_it_and_the_time_is_unambiguous(string json, string? reason)
    {
        // Windows has other names for its time zones, and mapping them needs ICU.
        reason = OperatingSystem.IsWindows() ? "unknown" : reason;
        if (reason is null)
        {
            Assert.Equal(Canonical, Sent(With("\"2015-04-28T14:36:24Z\"", json)));
            return;
        }

        var fault = LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"2015-04-28T14:36:24Z\"", json)), out _);
        Assert.Contains(reason, fault?.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2015-04-28T14:36Z", "2015-04-28T14:36:00Z")]
    [InlineData("2015-04-28 14:36:24.123456+00:00", "2015-04-28T14:36:24.123456Z")]
    [InlineData("2015-04-28T14:36:24.123456789Z", "2015-04-28T14:36:24.1234567Z")]
    [InlineData("2015-04-28 14:36:24,5 UTC", "2015-04-28T14:36:24.5Z")]
    [InlineData("2015-04-28T24:00:00Z", "2015-04-29T00:00:00Z")]
    [InlineData("2016-12-31T23:59:60Z", "2017-01-01T00:00:00Z")]
    [InlineData("12/12/2015 00:00 UTC", "2015-12-12T00:00:00Z")]
    [InlineData("12/28/2015 12:30 AM UTC", "2015-12-28T00:30:00Z")]
    public void Date_keeps_its_value_when_normalized(string text, string sent) =>
        Assert.Equal(With("2015-04-28T14:36:24Z", sent), Sent(With("2015-04-28T14:36:24Z", text)));

    [Theory]
    [InlineData("\"2015-04-28 14:36:24\"", "time zone")]
    [InlineData("\"2015-04-28T14:36:24.123456\"", "time zone")]
    [InlineData("\"Tue Apr 28 14:36:24 2015\"", "time zone")]
    [InlineData("\"2015-04-28 14:36:24 CST\"", "time zone")]
    [InlineData("\"2015-04-28 14:36:24 ../../etc/passwd\"", "time zone")]
    [InlineData("\"01/02/2024 14:36:24 UTC\"", "the day or the month")]
    [InlineData("\"2015-04-28\"", "no time of day")]
    [InlineData("\"2015-02-30T14:36:24Z\"", "calendar")]
    [InlineData("\"2015-04-28T25:36:24Z\"", "time of day")]
    [InlineData("\"2015-04-28T14:36:24+99:00\"", "offset")]
    [InlineData("1430231", "seconds")]
    [InlineData("1e400", "date")]
    [InlineData("\"/Date(99999999999999999999)/\"", "calendar")]
    [InlineData("true", "boolean")]
    [InlineData("[2015,4,28,14,36,24]", "array")]
    [InlineData("{}", "object")]
    public void Ambiguous_date_is_rejected_with_the_reason(string json, string reason)
    {
        var fault = LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"2015-04-28T14:36:24Z\"", json)), out _);
        Assert.Equal("completed_at", fault?.Field);
        Assert.Contains(reason, fault!.Detail, StringComparison.Ordinal);
        Assert.EndsWith("such as 2015-04-28T14:36:24Z.", fault.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"0000-00-00 00:00:00\"")]
    [InlineData("\"0000-00-00\"")]
    [InlineData("\"0001-01-01T00:00:00\"")]
    [InlineData("\"0001-01-01T00:00:00Z\"")]
    [InlineData("\"0001-01-01T00:00:00+01:00\"")]
    [InlineData("\"-0001-11-30T00:00:00+00:00\"")]
    [InlineData("\"01/01/0001 00:00:00 +00:00\"")]
    [InlineData("\"/Date(-62135596800000)/\"")]
    [InlineData("-62135596800")]
    [InlineData("0")]
    [InlineData("\"1899-12-30\"")]
    [InlineData("\"1899-12-30T00:00:00.000Z\"")]
    [InlineData("\"1899-12-29T23:06:32Z\"")]
    [InlineData("\"Sat Dec 30 1899 00:00:00 GMT+0053 (Central European Standard Time)\"")]
    [InlineData("-2209161600")]
    [InlineData("\"1900-01-01 00:00:00.000\"")]
    [InlineData("\"1/1/1900 12:00:00 AM\"")]
    [InlineData("\"1970-01-01\"")]
    [InlineData("\"1970-01-01T00:00:00Z\"")]
    [InlineData("\"1970-01-01T01:00:00+01:00\"")]
    [InlineData("\"1969-12-31T23:00:00Z\"")]
    [InlineData("\"Thu, 01 Jan 1970 00:00:00 GMT\"")]
    [InlineData("\"/Date(-3600000)/\"")]
    [InlineData("""{"date":"1970-01-01 00:00:00.000000","timezone_type":3,"timezone":"UTC"}""")]
    public void Sentinel_date_counts_as_missing_and_is_rejected_for_completed_at(string json)
    {
        Assert.Equal(Canonical, Sent(With("\"completed_at\"", $"\"started_at\":{json},\"completed_at\"")));
        var fault = LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"2015-04-28T14:36:24Z\"", json)), out _);
        Assert.Equal("completed_at", fault?.Field);
    }

    [Theory]
    [InlineData("\"2569-04-28T14:36:24Z\"")]
    [InlineData("\"1404-02-08T14:36:24Z\"")]
    [InlineData("\"1404-02-08T18:06:24+03:30\"")]
    [InlineData("\"28.04.2569 14:36:24 +00:00\"")]
    [InlineData("\"Mon Apr 28 14:36:24 UTC 2569\"")]
    [InlineData("\"/Date(18913876584000)/\"")]
    [InlineData("18913876584000")]
    [InlineData("""{"date":"2569-04-28 14:36:24.000000","timezone_type":3,"timezone":"UTC"}""")]
    [InlineData("\"1989-12-31T23:59:59Z\"")]
    [InlineData("\"2101-01-01T00:00:00Z\"")]
    [InlineData("42122.6")]
    public void Date_outside_1990_to_2100_is_rejected_in_every_format(string json)
    {
        foreach (var field in new[] { "started_at", "completed_at" })
        {
            var fault = LessonPayload.Parse(
                Encoding.UTF8.GetBytes(
                    field == "started_at"
                        ? With("\"completed_at\"", $"\"started_at\":{json},\"completed_at\"")
                        : With("\"2015-04-28T14:36:24Z\"", json)),
                out _);
            Assert.Equal(field, fault?.Field);
            Assert.Contains("between 1990 and 2100", fault!.Detail, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("1990-01-01T00:00:00Z")]
    [InlineData("2100-12-31T23:59:59Z")]
    public void The_first_and_the_last_year_are_accepted(string text) =>
        Assert.Equal(With("2015-04-28T14:36:24Z", text), Sent(With("2015-04-28T14:36:24Z", text)));

    [Theory]
    [InlineData("85.0", "85")]
    [InlineData("\"85\"", "85")]
    [InlineData("\" 85 % \"", "85")]
    [InlineData("\"٨٥\"", "85")]
    [InlineData("84.99999999999999", "85")]
    [InlineData("100.00000000000001", "100")]
    [InlineData("-0.00000000000001", "0")]
    public void Retake_score_is_normalized_to_an_integer(string json, string sent) =>
        Assert.Equal(With("\"T\"", $"\"T\",\"retake_score\":{sent}"), Sent(With("\"T\"", $"\"T\",\"retake_score\":{json}")));

    [Theory]
    [InlineData("97.50", "97.50")]
    [InlineData("9.75E1", "97.5")]
    [InlineData("\"97.5\"", "97.5")]
    [InlineData("\"97,5\"", "97.5")]
    [InlineData("\"97.5%\"", "97.5")]
    [InlineData("\"٩٧٫٥\"", "97.5")]
    [InlineData("33.333333333333336", "33.333333333333336")]
    [InlineData("100.00000000000001", "100")]
    [InlineData("100.00001", "100")]
    [InlineData("-0.00000000000001", "0")]
    public void A_score_may_be_text_or_off_by_a_rounding_error(string json, string sent) =>
        Assert.Equal(
            With("\"completed_at\"", $"\"score_percent\":{sent},\"completed_at\""),
            Sent(With("\"completed_at\"", $"\"score_percent\":{json},\"completed_at\"")));

    [Fact]
    public void An_empty_array_is_an_empty_object_of_custom_fields() =>
        Assert.Equal(With("\"email\":\"\"", "\"email\":\"\",\"custom_fields\":{}"), Sent(With("\"email\":\"\"", "\"email\":\"\",\"custom_fields\":[ ]")));

    [Theory]
    [InlineData("null")]
    [InlineData("\"\"")]
    public void A_name_that_was_erased_is_sent_empty(string json) => Assert.Equal(With("\"N\"", "\"\""), Sent(With("\"N\"", json)));

    [Fact]
    public void A_byte_order_mark_and_UTF_16_are_read()
    {
        var accented = With("\"N\"", "\"Zoë 日本\"");
        Assert.Equal(accented, Sent("\uFEFF" + accented));
        foreach (var encoding in new[] { Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            Assert.Equal(accented, Sent([.. encoding.GetPreamble(), .. encoding.GetBytes(accented)]));
            Assert.Equal(accented, Sent(encoding.GetBytes(accented)));
        }
    }

    [Theory]
    [InlineData("NaN")]
    [InlineData("\\\\\\\"NaN")]
    public void NaN_inside_a_string_is_preserved(string written) =>
        Assert.Equal(With("\"N\"", $"\"{written}\""), Sent(With("\"N\"", $"\"{written}\"")));

    [Theory]
    [InlineData("Ann \\ud83d", "Ann \uFFFD")]
    [InlineData("\\ud83d\\ud83d\\ude00", "\uFFFD😀")]
    [InlineData("\\ude00 \\\\ud83d", "\uFFFD \\\\ud83d")]
    [InlineData("Ann \\uD83D\\ude0", null)]
    public void Half_an_escaped_emoji_becomes_a_replacement_character(string written, string? sent)
    {
        if (sent is null)
        {
            Assert.NotNull(LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"N\"", $"\"{written}\"")), out _));
            return;
        }

        Assert.Equal(Sent(With("\"N\"", $"\"{sent}\"")), Sent(With("\"N\"", $"\"{written}\"")));
        Assert.Equal(
            Sent(With("\"email\":\"\"", $"\"email\":\"\",\"custom_fields\":{{\"{sent}\":\"{sent}\"}}")),
            Sent(With("\"email\":\"\"", $"\"email\":\"\",\"custom_fields\":{{\"{written}\":\"{written}\"}}")));
    }

    [Theory]
    [InlineData(new byte[] { 0xF0, 0x9F }, "\uFFFD")]
    [InlineData(new byte[] { 0xF0, 0x9F, 0x98 }, "\uFFFD")]
    [InlineData(new byte[] { 0xED, 0xA0, 0xBD }, "\uFFFD")]
    [InlineData(new byte[] { 0xED, 0xA0, 0xBD, 0xED, 0xB8, 0x80 }, "😀")]
    public void Bytes_that_are_half_an_emoji_become_a_replacement_character(byte[] bytes, string sent)
    {
        var at = Canonical.IndexOf("N\"", StringComparison.Ordinal);
        Assert.Equal(
            Sent(With("\"N\"", $"\"{sent}\"")),
            Sent([.. Encoding.UTF8.GetBytes(Canonical[..at]), .. bytes, .. Encoding.UTF8.GetBytes(Canonical[(at + 1)..])]));
    }

    [Fact]
    public void All_invalid_fields_are_reported_together_with_hints()
    {
        var fault = LessonPayload.Parse("""{"user":{"id":true,"nmae":"N","customFields":{}},"completed_at":"soon"}"""u8.ToArray(), out _);
        Assert.Equal("user.nmae", fault?.Field);
        foreach (var part in new[]
        {
            "6 fields", "user.nmae: ", "user.customFields: Unknown field. Did you mean custom_fields?",
            "user.id: The value is a boolean. Use", "user.name: The field is missing. Use", "lesson: The field is missing. Use",
            "completed_at: \"soon\""
        })
        {
            Assert.Contains(part, fault!.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Names_from_users_are_shown_escaped_and_short()
    {
        var fault = LessonPayload.Parse(Encoding.UTF8.GetBytes(With("\"email\"", $"\"\\u001b[31m{new string('x', 500)}\":1,\"email\"")), out _);
        Assert.StartsWith("user.\\u001b[31mxxx", fault?.Field, StringComparison.Ordinal);
        Assert.InRange(fault!.Field.Length, 10, 60);
    }

    [Fact]
    public void Duplicate_property_name_is_reported()
    {
        var fault = LessonPayload.Parse(
            Encoding.UTF8.GetBytes(With("\"email\":\"\"", """ "email":"","custom_fields":{"a":[{"b":1,"c":3,"\u0062":2}]} """)),
            out _);
        Assert.Equal("user.custom_fields", fault?.Field);
        Assert.Contains("\"b\" appears twice", fault!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_typed_event_is_checked_like_its_JSON()
    {
        var lesson = new LessonCompleted(
            "c",
            "e",
            new User("1", null!, null!) { ExtUid = "" },
            new Lesson("12", "T"),
            new DateTimeOffset(2015, 4, 28, 14, 36, 24, TimeSpan.Zero))
        {
            ScorePercent = 100.00000000000001m,
            StartedAt = default(DateTimeOffset),
            AssignedAt = DateTimeOffset.UnixEpoch,
            ReportCardUrl = "",
        };
        Assert.Equal(
            With("\"N\"", "\"\"").Replace("\"completed_at\"", "\"score_percent\":100,\"completed_at\"", StringComparison.Ordinal),
            Encoding.UTF8.GetString(EventCheck.Check(lesson).Canonical!.Payload.Span));
        Assert.Equal("completed_at", EventCheck.Check(lesson with { CompletedAt = default }).Fault?.Field);
        Assert.Equal("completed_at", EventCheck.Check(lesson with { CompletedAt = lesson.CompletedAt.AddYears(543) }).Fault?.Field);
        Assert.Equal("user", EventCheck.Check(lesson with { User = null!, Lesson = null! }).Fault?.Field);
    }
}

using System.Text;
using System.Text.Json;
using CsCheck;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>A payload that the scanner accepts skips the full reader, so the scanner must never accept an invalid one.</summary>
public sealed class CanonicalPayloadScannerTests
{
    private static readonly string[] Texts =
    [
        "\"1\"", "\"\"", "\"Zoë 日本 🎓\"", "\"a\\u0041\"", "\"a\\\"b\"", "\"a\\\\\"", "\"\\ud800\"", "\"a\u007f\"",
        "\"a\u2028b\"", "\"\t\"", "\"", "1", "null", "true", " \"1\"", "\"nan\"", "\"undefined\"", "\"N/A\""
    ];

    private static readonly string[] Objects =
    [
        "{}", """{"a":"b","c":1.50,"d":true,"e":false,"f":null}""", """{"a":1,"a":2}""", """{"":-0}""", """{"a":-}""",
        """{"a":01}""", """{"a":1.}""", """{"a":1e5}""",
        """{"a":{}}""", """{"a":[1]}""", """{"a" :1}""", """{"a":1,}""", """{,}""", """{"a"}""", """{"a":}""", """{"a":1""",
        """{"ä":"ö"}""", """{"\u0061":1,"a":2}""",
        $"{{{string.Join(',', Enumerable.Range(0, 16).Select(i => $"\"{i}\":{i}"))}}}",
        $"{{{string.Join(',', Enumerable.Range(0, 17).Select(i => $"\"{i}\":{i}"))}}}",
        "[]", """{"a":{"b":[1,{"c":[]},"d"],"user":1}}""", """{"a":{"b":1,"b":2}}""", """{"a":[1,]}""", """{"a":[,1]}""",
        """{"a":[1}""", """{"a":[1 ]}""", """{"user":1}""", """{"a":1,"USER":{}}""", """{"us\u0065r":1}""",
        $"{{\"a\":{new string('[', 7)}{new string(']', 7)}}}", $"{{\"a\":{new string('[', 31)}{new string(']', 31)}}}",
    ];

    private static readonly string[] Types =
    [
        "\"course.completed\"", "\"lesson.completed\"", "\"\"", "\"1a\"", "\"a b\"", "\"ä\"", "\"\\u0061\"", "null", "1",
        $"\"{new string('a', 64)}\"", $"\"{new string('a', 65)}\"",
    ];

    private static readonly string[] Numbers =
    [
        "1", "0", "85", "100", "101", "-1", "-0", "00", "085", "1.5", "99.999999999999999999999999999999", "100.00", "100.01",
        "100.", ".5", "1e1", "1E+1", "\"1\"", "null", "1 ", "+1", "1.0", "0.875", "1.0000001", "1.01",
        "1000", "86401", "2147483647", "2147483648", "4294967297", "99999999999", "9223372036854775808", new string('9', 30),
        "-0.5", "-101", "-2147483649", "-99999999999",
    ];

    private static readonly string[] Dates =
    [
        "\"2015-04-28T14:36:24Z\"", "\"2015-04-28T14:36:24.5Z\"", "\"2015-04-28T14:36:24.1234567Z\"",
        "\"2015-04-28T14:36:24.12345678Z\"", "\"2015-04-28T14:36:24.50Z\"", "\"2015-04-28T14:36:24.Z\"",
        "\"2015-02-29T14:36:24Z\"", "\"0000-01-01T00:00:00Z\"", "\"0001-01-01T00:00:00Z\"", "\"9999-12-31T23:59:59.9999999Z\"",
        "\"2015-04-28T24:00:00Z\"", "\"2015-04-28T14:36:60Z\"", "\"2015-04-28T14:36Z\"",
        "\"2015-04-28T14:36:24+02:00\"", "\"2015-04-28T14:36:24\"", "\"2015-04-28 14:36:24Z\"", "\"2015-04-28t14:36:24z\"",
        "\"2015-04-28T14:36:2xZ\"", "\"1970-01-01T00:00:00Z\"", "\"1989-12-31T23:59:59Z\"", "\"2100-12-31T23:59:59Z\"",
        "\"2101-01-01T00:00:00Z\"", "\"2015-04-28T14:36:24,5Z\"", "null",
    ];

    private static readonly string[] Urls =
    [
        "\"https://example.com/report_cards/1\"", "\"http://localhost\"", "\"https://example.com/a?b=c&d=~.-_\"",
        "\"HTTPS://example.com/\"", "\"https://\"", "\"https:///a\"", "\"https://a..b/\"", "\"https://.a/\"",
        "\"https://a./\"", "\"https://-a/\"", "\"https://1.2.3.4/\"", "\"https://999.1.1.1/\"", "\"https://xn--a/\"",
        "\"https://a_b/\"", "\"https://a:80/\"", "\"https://a:x/\"", "\"https://u@a/\"", "\"https://[::1]/\"",
        "\"https://a/%zz\"", "\"https://a/ b\"", "\"https://a\\\\b/\"", "\"https://exämple.com/ä\"", "\"ftp://a/\"", "\"/1\"",
        "\"https://a?b\"", "\"https://a#b\"", $"\"https://{new string('a', 63)}/\"", $"\"https://{new string('a', 64)}/\"", "1",
    ];

    /// <summary>Generates compact payloads whose fields are in order and mostly valid. Any field may be missing.</summary>
    private static readonly Gen<string> Payload = Gen
        .Select(Gen.OneOf(ObjectOf(PayloadField.Root), ObjectOf(PayloadField.TypedRoot)), Gen.Int[0, 40])
        .Select((json, damage) => damage switch
        {
            0 => json + " ",
            1 => json[..^1],
            2 => json + "}",
            3 => json.Replace("\"lesson\"", "\"lessen\"", StringComparison.Ordinal),
            _ => json
        });

    [Fact]
    public void Payload_accepted_by_the_scanner_is_unchanged_by_the_full_reader()
    {
        var plain = 0;
        Payload.Seeded().Sample(
            json =>
            {
                if (Check(Encoding.UTF8.GetBytes(json)))
                {
                    Interlocked.Increment(ref plain);
                }
            },
            iter: 50_000);
        Assert.InRange(plain, 1_000, 49_000);
    }

    [Fact]
    public void Mutated_payload_accepted_by_the_scanner_is_unchanged_by_the_full_reader() =>
        Gen.Select(Payload, Gen.Select(Gen.Int[0, 1_000], Gen.Byte[32, 127]).Array[1, 3]).Seeded().Sample(
            (json, changes) =>
            {
                var bytes = Encoding.UTF8.GetBytes(json);
                foreach (var (at, value) in changes)
                {
                    bytes[at % bytes.Length] = value;
                }

                Check(bytes);
            },
            iter: 50_000);

    [Fact]
    public void A_value_of_any_kind_that_a_fields_scanner_accepts_is_unchanged_by_the_full_reader()
    {
        var values = Enum.GetValues<FieldKind>().SelectMany(ValuesOf).ToList();
        foreach (var field in PayloadField.Root.SelectMany(field => field.Fields ?? [field]))
        {
            var accepted = values.Count(value => Check(Encoding.UTF8.GetBytes(ObjectWith(PayloadField.Root, field, value))));
            Assert.True(accepted > 0, $"The scanner accepts no value of {field.Name}.");
        }
    }

    [Fact]
    public void Both_validators_of_a_number_accept_its_declared_limit_and_no_more()
    {
        var numbers = PayloadField.Root.SelectMany(field => field.Fields ?? [field])
            .Where(field => field.Max is not null).ToList();
        Assert.NotEmpty(numbers);
        foreach (var field in numbers)
        {
            foreach (var (number, isValid) in new[] { (field.Max, true), (field.Max + 1, false) })
            {
                var value = Encoding.UTF8.GetBytes($"{number}");
                using var writer = new Utf8JsonWriter(Stream.Null);
                writer.WriteStartObject();
                var passesRule = field.Copy!(field.Encoded, value, writer).Problem is null;
                var passesScanner = field.Scan!(value) > 0;
                Assert.True(passesRule == isValid, $"The rule of {field.Name} disagrees with its Max about {number}.");
                Assert.True(passesScanner == isValid, $"The scanner of {field.Name} disagrees with its Max about {number}.");
            }
        }
    }

    [Fact]
    public void Rendered_events_take_the_fast_path()
    {
        var lesson = Lessons.Sample("customer-1", "event-1");
        var fields = new CustomFields().Add("Abteilung", "Öffentlichkeitsarbeit").Add("Anteil", 2.50m).Add("befristet", value: false);
        foreach (var of in new[]
        {
            lesson,
            lesson with { Score = 0.875m, ViaPathId = "20" },
            lesson with
            {
                User = new User("1", "Zoë Müller-Łukasiewicz 山田", "") { CustomFields = fields },
                CompletedAt = lesson.CompletedAt.AddTicks(1_234_567)
            },
            lesson with { ScorePercent = null, ReportCardUrl = null, StartedAt = null, AssignedAt = null },
        })
        {
            Assert.True(CanonicalPayloadScanner.IsCanonical(LessonPayload.Render(of)), Encoding.UTF8.GetString(LessonPayload.Render(of)));
        }
    }

    [Fact]
    public void Oversized_payload_does_not_take_the_fast_path()
    {
        var lesson = Lessons.Sample("customer-1", "event-1");
        var rest = Limits.PayloadBytes - LessonPayload.Render(lesson with { Lesson = lesson.Lesson with { Title = "" } }).Length;
        Assert.True(CanonicalPayloadScanner.IsCanonical(LessonPayload.Render(lesson with { Lesson = lesson.Lesson with { Title = new string('a', rest) } })));
        Assert.False(CanonicalPayloadScanner.IsCanonical(
            LessonPayload.Render(lesson with { Lesson = lesson.Lesson with { Title = new string('a', rest + 1) } })));
    }

    private static bool Check(byte[] payload)
    {
        if (!CanonicalPayloadScanner.IsCanonical(payload))
        {
            return false;
        }

        var fault = LessonPayload.Parse(payload, out var canonical);
        Assert.True(fault is null, $"{fault?.Field}: {fault?.Detail} in {Encoding.UTF8.GetString(payload)}");
        Assert.True(payload.AsSpan().SequenceEqual(canonical), $"The full reader changes {Encoding.UTF8.GetString(payload)}");
        return true;
    }

    /// <summary>Returns an object with every field. Only <paramref name="changed"/> may be invalid.</summary>
    private static string ObjectWith(PayloadField[] fields, PayloadField changed, string value)
    {
        return $"{{{string.Join(',', fields.Select(field => $"\"{field.Name}\":{ValueOf(field)}"))}}}";

        string ValueOf(PayloadField field) =>
            field.Fields is { } inner ? ObjectWith(inner, changed, value)
            : ReferenceEquals(field, changed) ? value
            : ValuesOf(field.Kind)[0];
    }

    private static Gen<string> ObjectOf(PayloadField[] fields)
    {
        var members = Gen.Const("");
        foreach (var field in fields)
        {
            members = Gen.Select(members, MemberOf(field), (earlier, member) => earlier + member);
        }

        return members.Select(text => $"{{{text.TrimEnd(',')}}}");
    }

    /// <summary>Generates a name, a value and a comma. The field usually has the first value, and is sometimes missing.</summary>
    private static Gen<string> MemberOf(PayloadField field)
    {
        if (field.Fields is { } inner)
        {
            return ObjectOf(inner).Select(json => $"\"{field.Name}\":{json},");
        }

        var values = field.Name == "type" ? Types : ValuesOf(field.Kind);
        var members = Array.ConvertAll(values, value => $"\"{field.Name}\":{value},").Append("").ToArray();
        return Gen.Int[0, members.Length * 8].Select(i => i < members.Length ? members[i] : members[0]);
    }

    /// <summary>The first value is valid for every field of the kind. For text, that is a URL.</summary>
    private static string[] ValuesOf(FieldKind kind) => kind switch
    {
        FieldKind.Text => [.. Urls, .. Texts],
        FieldKind.Date => Dates,
        FieldKind.Number => Numbers,
        FieldKind.Object => Objects,
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Add values for this kind of field."),
    };
}

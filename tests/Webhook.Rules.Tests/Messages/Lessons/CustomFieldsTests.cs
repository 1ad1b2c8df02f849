using System.Text;
using System.Text.Json;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Webhook.Messages;
using JsonException = System.Text.Json.JsonException;

namespace Webhook.Tests.Messages;

public sealed class CustomFieldsTests
{
    private const string Json =
        """{"price":2.50,"count":3,"whole":2.0,"huge":123456789012345678901234567890,"at":"2015-04-28T14:36:24+02:00","tags":["a",null,true],"of":{"$type":"System.IO.FileInfo","é":"\"<é>\""}}""";

    [Fact]
    public void Json_NET_tokens_are_preserved_with_the_documented_parser_settings()
    {
        using var reader = new JsonTextReader(new StringReader(Json))
        {
            FloatParseHandling = FloatParseHandling.Decimal,
            DateParseHandling = DateParseHandling.None
        };
        var parsed = JObject.Load(reader);
        Assert.Equal(Json, Sent(new CustomFields().Add(parsed)));
        Assert.Equal($$"""{"all":{{Json}}}""", Sent(new CustomFields().Add("all", parsed)));
    }

    [Fact]
    public void Json_NET_defaults_alter_numbers_and_dates_as_documented()
    {
        var parsed = JObject.Parse("""{"price":2.50,"at":"2015-04-28T14:36:24.500Z"}""");
        Assert.Equal("""{"price":2.5,"at":"2015-04-28T14:36:24.5Z"}""", Sent(new CustomFields().Add(parsed)));
    }

    [Fact]
    public void Tokens_built_in_code_are_written_as_valid_JSON()
    {
        var fields = new JObject
        {
            ["decimal"] = 2m,
            ["double"] = 0.1,
            ["nan"] = double.NaN,
            ["single"] = float.PositiveInfinity,
            ["none"] = null,
            ["undefined"] = JValue.CreateUndefined(),
            ["raw"] = new JRaw("1.50"),
            ["half"] = "a\ud83d",
            ["list"] = new JArray(1, JValue.CreateComment("why"), 2),
            ["id"] = Guid.Empty,
        };
        Assert.Equal(
            """{"decimal":2,"double":0.1,"nan":null,"single":null,"none":null,"undefined":null,"raw":1.50,"half":"a�","list":[1,2],"id":"00000000-0000-0000-0000-000000000000"}""",
            Sent(new CustomFields().Add(fields)));
        Assert.Equal("""{"none":null,"text":"a","number":1}""", Sent(new CustomFields().Add("none", (JToken?)null).Add("text", "a").Add("number", 1)));
    }

    [Fact]
    public void Unpaired_surrogate_in_raw_JSON_is_replaced() =>
        Assert.Equal("""{"a":"b�"}""", Sent(new CustomFields().AddJson("a", "\"b\ud83d\"")));

    [Fact]
    public void Non_JSON_tokens_throw()
    {
        Assert.ThrowsAny<JsonException>(() => new CustomFields().Add("date", new JConstructor("Date", 1)));
        Assert.ThrowsAny<JsonException>(() => new CustomFields().Add("raw", new JRaw("{")));
    }

    /// <summary>The event's custom fields as the endpoint receives them.</summary>
    private static string Sent(CustomFields fields)
    {
        var lesson = Lessons.Sample("customer-1", "event-1");
        var (canonical, fault) = EventCheck.Check(lesson with { User = lesson.User with { CustomFields = fields } });
        Assert.Null(fault);
        using var payload = JsonDocument.Parse(Encoding.UTF8.GetString(canonical!.Payload.Span));
        return payload.RootElement.GetProperty("user").GetProperty("custom_fields").GetRawText();
    }
}

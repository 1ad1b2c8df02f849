using System.Text;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery.Transformations;

namespace Webhook.Tests.Dashboard;

public sealed class CustomFieldExampleTests
{
    [Fact]
    public void Every_example_can_be_pasted_into_a_condition_that_matches_its_event()
    {
        var payload = Payload("""
            {"Department":"Sales ","Cost Center":"4711","Größe":2.50,"2nd":true,"a\"b":"O'Neil","x-y":"a\\`b","none":null,
             "tags":["a",{"b":1}],"empty":"","lines":"a\nb","city":"K\u00f6ln","🙂":"🙂"}
            """);
        var examples = CustomFieldExample.From([payload]);
        Assert.Equal(12, examples.Count);
        Assert.All(examples, e => Assert.Equal(new(true), PayloadFilter.Evaluate($"{e.Path} == {e.Values.Single()}", payload)));
    }

    [Fact]
    public void Names_are_case_sensitive_and_the_most_common_value_comes_first()
    {
        string[] fields = ["""{"a":"1"}""", """{"a":1}""", """{"a":1,"A":"x"}""", "null"];
        Assert.Equal(
            ["user.custom_fields.a `1` '1'", "user.custom_fields.A 'x'"],
            CustomFieldExample.From([.. fields.Select(Payload), "{}"u8.ToArray()])
                .Select(e => $"{e.Path} {string.Join(' ', e.Values)}"));
    }

    private static ReadOnlyMemory<byte> Payload(string fields) =>
        Encoding.UTF8.GetBytes($$"""{"user": {"custom_fields": {{fields}} } }""");
}

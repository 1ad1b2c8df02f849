using System.Runtime.Loader;
using System.Text;
using Webhook.Delivery.Transformations;
using Webhook.Tests.Delivery.Transformations;

namespace Webhook.Tests.Released;

public sealed class ExpressionTests
{
    private delegate dynamic Transform(string expression, ReadOnlyMemory<byte> payload, string? eventId, bool isTest, string id);

    [Fact]
    public async Task Generated_expressions_give_the_results_of_the_previous_release()
    {
        var released = await LoadPreviousReleaseAsync();
        var results = 0;
        for (var number = 0; number < 5_000; number++)
        {
            var generator = new ExpressionGenerator(Generators.CreateRandom(number), isExtreme: false);
            // The list tells a null from an error, whose body is empty.
            var expression = $"[{generator.NextExpression()}]";
            var payload = generator.NextPayload();

            ReadOnlyMemory<byte> body = released(expression, payload, null, false, "").Body;
            var expected = Encoding.UTF8.GetString(body.Span);
            var actual = Encoding.UTF8.GetString(PayloadTransformer.Transform(expression, payload).Body.Span);

            Assert.True(expected == actual, $"{Generators.DescribeCase(number)}: {expression} gave {expected}, and now {actual}");
            results += body.IsEmpty ? 0 : 1;
        }

        Assert.InRange(results, 3_000, 5_000);
    }

    private static async Task<Transform> LoadPreviousReleaseAsync()
    {
        var folder = Path.GetDirectoryName(await ReleasedNode.GetProgramAsync())!;
        var context = new AssemblyLoadContext("released");

        // With the release's own libraries, the test also notices what a library update changes. The parser's name lacks an s.
        foreach (var library in (string[])["JmesPath.Net", "JmePath.Net.Parser", "jmespath.net.interop", "Newtonsoft.Json"])
        {
            context.LoadFromAssemblyPath(Path.Combine(folder, $"{library}.dll"));
        }

        return context.LoadFromAssemblyPath(Path.Combine(folder, "Webhook.Delivery.dll"))
            .GetType(typeof(PayloadTransformer).FullName!)!
            .GetMethod(nameof(PayloadTransformer.Transform))!
            .CreateDelegate<Transform>();
    }
}

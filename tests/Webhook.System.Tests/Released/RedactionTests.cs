using System.Linq.Expressions;
using System.Net.Http.Headers;
using System.Runtime.Loader;
using System.Text;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Released;

public sealed class RedactionTests
{
    [Fact]
    public async Task Generated_echoes_are_redacted_exactly_as_by_the_previous_release()
    {
        var folder = Path.GetDirectoryName(await ReleasedNode.ProgramOfAsync(ReleasedState.Previous.Version))!;
        var released = new ReleasedReader(Path.Combine(folder, "Webhook.Delivery.dll"));
        var redacted = 0;
        for (var number = 0; number < 500; number++)
        {
            var generator = new EchoGenerator(Generators.CreateRandom(number));
            var settings = generator.NextSettings();
            var redactor = SecretRedactor.For(settings);
            var releasedRedactor = released.CreateRedactor(settings);
            for (var response = 0; response < 20; response++)
            {
                var text = generator.NextResponse();
                var bytes = Encoding.UTF8.GetBytes(text);
                var expected = released.Read(bytes, releasedRedactor).ToString();
                var actual = ResponseBody.Read(bytes, redactor).ToString();

                Assert.True(expected == actual, $"{Generators.DescribeCase(number)}: {text} gave {expected}, and now {actual}");
                redacted += actual.Contains("[secret]", StringComparison.Ordinal) ? 1 : 0;
            }
        }

        Assert.InRange(redacted, 3_000, 9_000);
    }

    private sealed class ReleasedReader
    {
        private readonly Type _request;
        private readonly Type _redactor;

        public ReleasedReader(string path)
        {
            var assembly = new AssemblyLoadContext("released").LoadFromAssemblyPath(path);
            _request = assembly.GetType(typeof(PostRequest).FullName!)!;
            _redactor = assembly.GetType(typeof(SecretRedactor).FullName!)!;

            // Reflection cannot pass a span.
            var body = Expression.Parameter(typeof(byte[]));
            var redactor = Expression.Parameter(typeof(object));
            var call = Expression.Call(
                assembly.GetType(typeof(ResponseBody).FullName!)!.GetMethod(nameof(ResponseBody.Read))!,
                Expression.Convert(body, typeof(ReadOnlySpan<byte>)),
                Expression.Convert(redactor, _redactor),
                Expression.Constant(null, typeof(HttpContentHeaders)));
            Read = Expression.Lambda<Func<byte[], object, object>>(call, body, redactor).Compile();
        }

        public Func<byte[], object, object> Read { get; }

        public object CreateRedactor(SubscriptionSettings settings)
        {
            var request = Activator.CreateInstance(
                _request, new Uri(settings.CallbackUrl), settings, "event-1", ReadOnlyMemory<byte>.Empty, false);
            return _redactor.GetMethod(nameof(SecretRedactor.For), [_request])!.Invoke(null, [request])!;
        }
    }
}

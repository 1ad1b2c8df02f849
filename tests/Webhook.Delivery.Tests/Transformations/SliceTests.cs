using System.Text.Json;
using Webhook.Delivery.Transformations;

namespace Webhook.Tests.Delivery.Transformations;

public sealed class SliceTests
{
    private static readonly string[] Characters = ["a", " ", "部", "😀", "✋", "🏾", "🇯", "🇵", "\u200d", "\ufe0f", "\u0301"];

    [Theory]
    [InlineData("@[:80]", "Speak up ✋🏾", "Speak up ✋🏾")]
    [InlineData("@[:80]", "Japan 🇯🇵", "Japan 🇯🇵")]
    [InlineData("@[:2]", "a👩🏽\u200d🔧b", "a👩🏽\u200d🔧")]
    [InlineData("@[1:2:1]", "🇯🇵🇩🇪🇫🇷", "🇩🇪")]
    [InlineData("@[-1:]", "a🇯🇵", "🇯🇵")]
    [InlineData("@[:2]", "✋🏾!", "✋")]
    [InlineData("@[2:]", "✋🏾!", "!")]
    [InlineData("@[1:2]", "✋🏾!", "")]
    [InlineData("@[2:3]", "✋🏾!", "")]
    public void A_slice_with_step_1_returns_the_original_text_without_half_a_pair(string slice, string text, string expected) =>
        Assert.Equal(expected, Evaluate(slice, text));

    [Theory]
    [InlineData("to_string(length(@))", "✋🏾🇯🇵", "4")]
    [InlineData("@[::-1]", "a🇯🇵", "🇯a")]
    [InlineData("@[::2]", "🇯🇵ab", "🇯b")]
    public void Counting_and_other_steps_keep_their_released_results(string expression, string text, string expected) =>
        Assert.Equal(expected, Evaluate(expression, text));

    [Fact]
    public void Both_sides_of_a_cut_make_up_the_text_except_for_a_split_pair()
    {
        for (var number = 0; number < 500; number++)
        {
            var random = Generators.CreateRandom(number);
            var text = string.Concat(random.GetItems(Characters, random.Next(1, 10)));
            var cut = random.Next(-12, 12);

            var head = Evaluate($"@[:{cut}]", text);
            var tail = Evaluate($"@[{cut}:]", text);

            var isPairSplit = head.Length + tail.Length < text.Length && char.IsSurrogatePair(text, head.Length);
            var expected = isPairSplit ? text.Remove(head.Length, 2) : text;
            Assert.True(expected == head + tail, $"{Generators.DescribeCase(number)}: {text} became {head} and {tail}");
        }
    }

    private static string Evaluate(string expression, string text)
    {
        var result = PayloadTransformer.Transform($"[{expression}]", JsonSerializer.SerializeToUtf8Bytes(text));
        Assert.Null(result.Error);
        return JsonSerializer.Deserialize<string[]>(result.Body.Span)!.Single();
    }
}

using Webhook.Domain;

namespace Webhook.Tests.Domain;

public class InvisibleCharactersTests
{
    [Theory]
    [InlineData(" a ", "a")]
    [InlineData("\uFEFFa b\r\n", "a b")]
    [InlineData("\u200B\u00A0\ta\u2060\u3164\u2028", "a")]
    [InlineData("\U000E0020a\U000E007F", "a")]
    [InlineData("a\U0001F600", "a\U0001F600")]
    [InlineData("\ud800", "\ud800")]
    [InlineData(" \uFEFF\n", "")]
    [InlineData("", "")]
    public void Trim_removes_only_invisible_characters(string text, string expected) => Assert.Equal(expected, InvisibleCharacters.Trim(text));

    [Fact]
    public void A_line_break_pasted_into_the_dashboard_is_named_without_a_code_point() =>
        Assert.EndsWith("a line break", InvisibleCharacters.Find("a\u2028b")?.Phrase, StringComparison.Ordinal);
}

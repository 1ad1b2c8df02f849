using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class AddressMentionsTests
{
    [Theory]
    [InlineData("请联系ann@example.com谢谢", "ann@example.com", true)]
    [InlineData("ann@example.comまで", "ann@example.com", true)]
    [InlineData("""{"to":"Ann\nann@example.com"}""", "ann@example.com", true)]
    [InlineData("éann@example.com", "ann@example.com", false)]
    [InlineData("王安@example.com", "安@example.com", false)]
    public void An_address_ends_at_another_script_or_an_escaped_line_break(string text, string address, bool isMentioned) =>
        Assert.Equal(isMentioned, AddressMentions.IsIn(text, address));
}

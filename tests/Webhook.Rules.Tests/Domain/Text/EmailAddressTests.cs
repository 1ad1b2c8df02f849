using Webhook.Domain;

namespace Webhook.Tests.Domain;

public sealed class EmailAddressTests
{
    [Theory]
    [InlineData("ann@example.com", true)]
    [InlineData("zoë+hooks@bücher.example", true)]
    [InlineData("ann@localhost", true)]
    [InlineData("sean.o'brien@example.com", true)]
    [InlineData("ann@xn--bcher-kva.example", true)]
    [InlineData("иван@пример.example", true)]
    [InlineData("ann.@example.com", false)]
    [InlineData("ann@example.com.", false)]
    [InlineData("ann@@example.com", false)]
    [InlineData("ann", false)]
    [InlineData("\"ann o\"@example.com", false)]
    [InlineData("Ann <ann@example.com>", false)]
    [InlineData("ann@example.com, bob@example.com", false)]
    [InlineData("ann@example.com\nBcc: bob@example.com", false)]
    public void Only_a_single_bare_address_is_valid(string text, bool isOne) => Assert.Equal(isOne, EmailAddress.IsValid(text));

    [Theory]
    [InlineData("sean.o\u2019brien@example.com")]
    [InlineData("zoe\u0308@example.com")]
    [InlineData("\uff41nn@example.com")]
    [InlineData("ann@example\u3002com")]
    [InlineData("zoë@xn--bcher-kva.example")]
    [InlineData(@"ann@[\a]")]
    public void An_address_that_cannot_be_sent_to_is_rejected_for_its_characters(string text)
    {
        var rejected = SettingsRules.CheckEmail(text);

        Assert.Equal("contact_email", rejected?.Field);
        Assert.Contains("unsupported characters", rejected!.Detail, StringComparison.Ordinal);
        Assert.Null(EmailAddress.Parse($"Sender <{text}>"));
    }

    [Theory]
    [InlineData("Example Webhooks <webhooks@example.com>", "Example Webhooks", "webhooks@example.com")]
    [InlineData("webhooks@example.com", "", "webhooks@example.com")]
    public void A_sender_address_may_have_a_display_name(string text, string name, string address)
    {
        var read = EmailAddress.Parse(text)!;
        Assert.Equal((name, address), (read.DisplayName, read.Address));
    }
}

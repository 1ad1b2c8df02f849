using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class HostNameTests
{
    [Theory]
    [InlineData("Ärzte.example", "xn--rzte-koa.example")]
    [InlineData("ПРИМЕР.example", "xn--e1afmkfd.example")]
    [InlineData("ΠΑΡΆΔΕΙΓΜΑ.example", "xn--hxajbheg2az3al.example")]
    [InlineData("a\u0308rzte.example", "xn--rzte-koa.example")]
    [InlineData("A\u0308rzte.example", "xn--rzte-koa.example")]
    [InlineData("vie\u0323\u0302t.example", "xn--vit-5kz.example")]
    [InlineData("\u1112\u1161\u11ab\u1100\u116e\u11a8.example", "xn--3e0b707e.example")]
    [InlineData("EXAMPLE.com", "example.com")]
    [InlineData("[::1]", "::1")]
    public void Equivalent_spellings_give_the_same_ASCII_host_name(string written, string ascii)
    {
        var url = new Uri($"https://{written}:8443/hook?q=Ä");
        Assert.Equal(ascii, HostName.ToAscii(url));
        var target = RequestTarget.From(url);
        Assert.Equal((ascii, 8443, "/hook?q=%C3%84"), (target.IdnHost, target.Port, target.PathAndQuery));
    }

    [Theory]
    [InlineData("https://bücher.example/hook", "bücher.example")]
    [InlineData("https://xn--bcher-kva.example/hook", "bücher.example")]
    [InlineData("https://xn--a.example/hook", "xn--a.example")]
    [InlineData("https://Example.com:8443/hook", "example.com")]
    [InlineData("https://[::1]/hook", "::1")]
    public void Host_names_are_displayed_in_Unicode(string url, string host) => Assert.Equal(host, HostName.ToUnicode(new Uri(url)));

    [Fact]
    public void An_invalid_host_name_has_no_ASCII_form() => Assert.Null(HostName.ToAscii(new Uri("https://xn--a\uFFFD.example/hook")));
}

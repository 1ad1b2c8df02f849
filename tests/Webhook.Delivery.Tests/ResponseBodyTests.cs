using System.Text;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class ResponseBodyTests
{
    private const string Authorization = "Bearer token-of-this-test";

    [Theory]
    [InlineData("you sent Bearer token-of-this-test, thanks")]
    [InlineData("you sent token-of-this-test, thanks")]
    [InlineData("token-of-this-testBearer token-of-this-test")]
    public async Task Echoed_header_value_is_redacted(string body)
    {
        var excerpt = await ExcerptOfAsync(body);
        Assert.DoesNotContain("token", excerpt, StringComparison.Ordinal);
        Assert.Contains("[secret]", excerpt, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Echo_is_redacted_before_the_excerpt_is_cut()
    {
        var dots = new string('.', 240);
        Assert.Equal($"{dots}[secret]........", await ExcerptOfAsync($"{dots}{Authorization}{dots}"));
    }

    [Fact]
    public async Task Truncated_echo_is_redacted() =>
        Assert.Equal("you sent [secret]", await ExcerptOfAsync("you sent token-of"));

    [Theory]
    [InlineData(200, 4 * 1024)]
    [InlineData(500, 16 * 1024)]
    public async Task Body_is_read_up_to_4_KiB_after_a_2xx_and_otherwise_up_to_16_KiB(int status, int limit)
    {
        var page = "<html>".PadRight(limit - 3) + "123456";
        await using var endpoint = new RawEndpoint($"HTTP/1.1 {status} Any\r\nContent-Length: {page.Length}\r\n\r\n{page}");
        Assert.Equal("123", (await Posting.PostAsync(endpoint.Url)).Excerpt);
    }

    [Theory]
    [InlineData(31, "body")]
    [InlineData(32, "")]
    public async Task Reading_stops_after_32_KiB_of_headers(int kibibytes, string excerpt) =>
        Assert.Equal(excerpt, await ExcerptOfAsync("body", $"X-Padding: {new string('x', kibibytes * 1024)}\r\n"));

    [Fact]
    public async Task Control_characters_and_broken_UTF_8_are_replaced_and_256_bytes_are_kept()
    {
        var excerpt = await ExcerptOfAsync("a\u0001b\nc\u00ff" + new string('x', 400));
        Assert.StartsWith("a b c\ufffdxxx", excerpt, StringComparison.Ordinal);
        Assert.Equal(256, Encoding.UTF8.GetByteCount(excerpt));
    }

    [Theory]
    [InlineData(
        "<!DOCTYPE html>\n<html lang=en><head><title>404 Not Found</title></head>\r\n<body><center><h1>404 Not Found</h1></center><hr>nginx</body></html>",
        "404 Not Found nginx")]
    [InlineData(
        "<!-- a --><!-- b -->\n<HTML><HEAD><STYLE>p > a { color: red }</STYLE><script>if (a < b) alert('x')</script><TITLE>\nSorry </TITLE><BODY><p>Unknown&nbsp;learner &lt;7&gt;.<p>Call&#39;s off",
        "Sorry: Unknown learner <7>. Call's off")]
    [InlineData("<br />\n<b>Fatal error</b>:  Uncaught TypeError in hook.php", "Fatal error : Uncaught TypeError in hook.php")]
    [InlineData("<!doctype html><title>Attention Required! | Cloudflare</title><style>body { margin: 0 ", "Attention Required! | Cloudflare")]
    [InlineData("<html><body>you sent Bearer <b>token</b>-of-<i>this</i>-test</body>", "you sent [secret]")]
    [InlineData("<html><body>t&#x6f;k&#x65;n-&#x6f;f-th&#x69;s-t&#x65;st</body>", "[secret]")]
    public async Task HTML_page_is_reduced_to_its_title_and_text(string page, string excerpt) =>
        Assert.Equal(excerpt, await ExcerptOfAsync(page, "Content-Type: text/html\r\n"));

    [Theory]
    [InlineData("{\"error\":\"<b> is not a name\"}")]
    [InlineData("<?xml version=\"1.0\"?><fault><code>7</code></fault>")]
    [InlineData("a < b")]
    public async Task Non_HTML_body_is_shown_unchanged(string body) => Assert.Equal(body, await ExcerptOfAsync(body));

    [Theory]
    [InlineData("gzip")]
    [InlineData("BR")]
    [InlineData("deflate")]
    [InlineData("zstd")]
    public async Task Compressed_body_is_named_instead_of_shown(string name) =>
        Assert.Contains("compressed", await ExcerptOfAsync("\u001f\u008b", $"Content-Encoding: {name}\r\n"), StringComparison.Ordinal);

    [Fact]
    public async Task Charset_in_the_wrong_header_does_not_hide_the_body() =>
        Assert.Equal("No such learner", await ExcerptOfAsync("No such learner", "Content-Encoding: UTF-8\r\n"));

    [Theory]
    [InlineData("Content-Type: text/plain; charset=utf-16\r\n", "you sent [secret]")]
    [InlineData("Content-Type: text/plain\r\n", "y o u   s e n t   [secret] ")]
    public async Task Echo_in_UTF_16_is_redacted(string header, string excerpt)
    {
        var body = Encoding.Latin1.GetString(Encoding.Unicode.GetBytes($"you sent {Authorization}"));
        Assert.Equal(excerpt, await ExcerptOfAsync(body, header));
    }

    [Theory]
    [InlineData("windows-1251", "Content-Type: text/plain; charset=windows-1251\r\n", "Ошибка")]
    [InlineData("shift_jis", "Content-Type: text/plain; charset=\"Shift_JIS\"\r\n", "不正な要求")]
    [InlineData("iso-8859-1", "Content-Type: text/plain; charset=latin1\r\n", "déjà vu")]
    [InlineData("utf-8", "Content-Type: text/plain; charset=nonsense\r\n", "déjà vu")]
    [InlineData("utf-8", "Content-Type: text/plain\r\n", "\ufeffdéjà vu")]
    [InlineData("utf-8", "Content-Type: text/plain; charset=UTF8\r\n", "déjà vu")]
    public async Task The_declared_character_set_is_read(string charset, string header, string text)
    {
        var encoding = CodePagesEncodingProvider.Instance.GetEncoding(charset) ?? Encoding.GetEncoding(charset);
        Assert.Equal(text.TrimStart('\ufeff'), await ExcerptOfAsync(Encoding.Latin1.GetString(encoding.GetBytes(text)), header));
    }

    [Theory]
    [InlineData("{\"error\":\"\\u041e\\u0448\\u0438\\u0431\\u043a\\u0430 \\ud83d\\ude00\"}", "{\"error\":\"Ошибка 😀\"}")]
    [InlineData("{\"error\":\"it\\u0027s \\u0022here\\u0022 \\ud83d\\u202e\"}", "{\"error\":\"it's \\u0022here\\u0022 \\ud83d\\u202e\"}")]
    public async Task JSON_Unicode_escapes_are_decoded(string body, string excerpt) => Assert.Equal(excerpt, await ExcerptOfAsync(body));

    [Theory]
    [InlineData("""{"trace":"<long>","message":"ext_uid is unknown","path":"/hook"}""", "ext_uid is unknown")]
    [InlineData(
        """{"received":{"user":"<long>"},"errors":[{"loc":["user","email"],"msg":"Field required"},{"msg":"No such lesson"}],"id":"7"}""",
        "user · email · Field required · No such lesson")]
    [InlineData("""{"code":"E17","state":"refused","log":"<long>""", "E17 · refused")]
    [InlineData("""{"stack":"<long>","fehler":"Teilnehmer unbekannt. <long>","kurz":"unbekannt"}""", "unbekannt · xxx")]
    [InlineData("""{"errorMessage":"you sent Bearer token-of-this-test","log":"<long>"}""", "you sent [secret]")]
    [InlineData("""<s:Envelope xmlns:s="<long>"><s:Body><faultstring>No such &lt;learner&gt;</faultstring></s:Body></s:Envelope>""", "No such <learner>")]
    public async Task Long_JSON_or_XML_is_reduced_to_its_error_messages(string body, string excerpt) =>
        Assert.StartsWith(excerpt, await ExcerptOfAsync(body.Replace("<long>", new string('x', 400), StringComparison.Ordinal)), StringComparison.Ordinal);

    [Theory]
    [InlineData("Authorization: Bearer 9f8e7d6c5b4a", "Missing or malformed Authorization header", null)]
    [InlineData("Bearer 9f8e7d6c5b4a", "Expected a header that begins with Bearer", null)]
    [InlineData("Basic d2ViaG9vazpkYXRhYmFzZQ==", "webhook could not connect to the database", null)]
    [InlineData("Basic d2ViaG9vazpkYXRhYmFzZQ==", "wrong password: database", "wrong password: [secret]")]
    [InlineData("Basic d2ViaG9vazpkYXRhYmFzZQ==", "the password is database today", "the password is [secret] today")]
    [InlineData("Basic d2ViaG9vazpkYXRhYmFzZQ==", "{\"user\":\"webhook\",\"password\":\"database\"}", "{\"user\":\"webhook\",\"password\":\"[secret]\"}")]
    [InlineData("Basic d2ViaG9vazpkYXRhYmFzZQ==", "who is webhook:database?", "who is [secret]?")]
    [InlineData("Bearer 12", "order 12 of 2012, {\"token\":\"12\"}", "order 12 of 2012, {\"token\":\"[secret]\"}")]
    [InlineData("Bearer 9f8e7d6c5b4a3f2e", "token 9f8e7d6c5b4a3f2e has expired", "token [secret] has expired")]
    public void Ordinary_words_in_a_header_value_are_not_redacted(string authorization, string said, string? shown) =>
        Assert.Equal(shown ?? said, Redacted(authorization, HeaderCollection.None, said));

    [Theory]
    [InlineData("X-Source", "internal", "Internal Server Error", null)]
    [InlineData("X-Environment", "production", "ext_uid not found in production", null)]
    [InlineData("X-Tenant", "customer-1", "customer-1 is unknown", null)]
    [InlineData("X-Type", "application/json", "application/json expected", null)]
    [InlineData("X-Api-Key", "sunshine", "the sunshine key {\"key\":\"sunshine\"}", "the sunshine key {\"key\":\"[secret]\"}")]
    [InlineData("X-Source", "9f8e7d6c5b4a", "9f8e7d6c5b4a is unknown", "[secret] is unknown")]
    public void Custom_header_values_are_redacted_only_if_they_look_like_keys(string name, string value, string said, string? shown) =>
        Assert.Equal(shown ?? said, Redacted(null, HeaderCollection.None.With(name, new Secret(value)), said));

    [Theory]
    [InlineData("bad v1,K5oZfzN95Z9UVu1EsfQmfVNQhnkZ2pj9o9NDN/H+pI4= signature", "bad v1,[secret] signature")]
    [InlineData(@"""v1,K5oZfzN95Z9UVu1EsfQmfVNQhnkZ2pj9o9NDN\/H\u002BpI4=""", @"""v1,[secret]""")]
    [InlineData("got v1,K5oZfzN95Z9UVu1EsfQmfVNQhnkZ2pj9o9N", "got v1,[secret]")]
    [InlineData("expected K5oZfzN95Z9UVu1EsfQmfVNQhnkZ2pj9o9NDN/H+pI4=.", "expected [secret].")]
    [InlineData("?s=v1%2CK5oZfzN95Z9UVu1EsfQmfVNQhnkZ2pj9o9NDN%2FH%2BpI4%3D", "?s=v1%2C[secret]")]
    [InlineData("got v1,K5oZ&#x2B;zN95Z9UVu1EsfQmfVNQhnkZ2pj9o9NDN&#47;H+pI4&#x3D;", "got v1,[secret]")]
    [InlineData("Supported versions: v1,v2", "Supported versions: v1,v2")]
    public void An_echoed_signature_is_redacted(string said, string shown) =>
        Assert.Equal(shown, Redacted(null, HeaderCollection.None, said));

    private static string Redacted(string? authorization, HeaderCollection headers, string text)
    {
        var request = Posting.Request(new Uri("https://example.com/hook"), authorization);
        return SecretRedactor.For(request with { Settings = request.Settings with { Headers = headers } }).Redact(text);
    }

    private static async Task<string> ExcerptOfAsync(string latin1Body, string header = "")
    {
        await using var endpoint = new RawEndpoint($"HTTP/1.1 500 Oops\r\n{header}Content-Length: {latin1Body.Length}\r\n\r\n{latin1Body}");
        return (await Posting.PostAsync(endpoint.Url, authorization: Authorization)).Excerpt;
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    [InlineData("ab")]
    [InlineData("abc")]
    public void Very_short_secret_does_not_garble_the_response(string secret) =>
        Assert.Equal("The end", new SecretRedactor(secret).Redact("The end"));
}

using System.Text;
using System.Text.Json;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

public sealed class ImportFileTests
{
    private const string Expected = """{"id":"0012","callback_url":"https://example.com/a","max_in_flight":4,"paused":true}""";

    [Theory]
    [InlineData("id,callback_url,max_in_flight,paused\n0012,https://example.com/a,4,true", 2)]
    [InlineData("ID;Callback URL; Max-In-Flight ;Paused\r\n0012 ; https://example.com/a;4,0;WAHR\r\n;;;\r\n\r\n", 2)]
    [InlineData("Customers, by id\t\t\t\r\r\t\t\t\rid\tcallbackUrl\tmax_in_flight\tpaused\r'0012\thttps://example.com/a\t4\tYes\r", 5)]
    [InlineData("sep=~\nSubscription ID~callback_url~max_in_flight~paused\n\n0012~https://example.com/a~4~1\n", 4)]
    [InlineData("[Draft] \"id\" list\n,id,callback_url,secret,max_in_flight,paused,\n,\"=\"\"0012\"\"\", \"https://example.com/a\",,4,TRUE,\n", 3)]
    [InlineData("{\"subscriptions\":[\n\n" + Expected + ",\n]}", 3)]
    public void A_file_is_read_the_same_however_it_was_saved(string text, int line)
    {
        Encoding[] encodings = [new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, new UnicodeEncoding(false, false)];
        Assert.All(encodings, encoding =>
        {
            var file = ImportFile.Parse([.. encoding.Preamble, .. encoding.GetBytes(text)]);
            Assert.Empty(file.Errors);
            Assert.Equal((line, Expected), (Assert.Single(file.Rows).Line, file.Rows[0].Fields.ToJsonString()));
        });
    }

    [Theory]
    [InlineData("Übersicht\nid;authorization\na;Bearer x", "Bearer x", false)]
    [InlineData("id;authorization\na;Schlüssel", "Schlüssel", true)]
    public void A_file_that_is_not_Unicode_is_flagged_only_if_a_value_depends_on_its_code_page(string text, string value, bool isGuessed)
    {
        var file = ImportFile.Parse(Encoding.Latin1.GetBytes(text));
        Assert.Equal((value, isGuessed), ((string?)file.Rows[0].Fields["authorization"], file.IsEncodingGuessed));
    }

    [Theory]
    [InlineData("", 1, "header")]
    [InlineData("a,https://example.com/a,hunter2", 1, "header")]
    [InlineData("PK\u0003\u0004", 1, "workbook")]
    [InlineData("Title\nid,authorisation\na,hunter2", 2, "authorisation")]
    [InlineData("id,secret,Secret\na,hunter2,", 1, "twice")]
    [InlineData("id,transformation\na,\"{\n}\"\nb,x,hunter2", 4, "quotes")]
    [InlineData("[{\"id\":\"a\"},\n{\"secret\":hunter2}]", 2, "JSON")]
    [InlineData("[{\"id\":\"a\",\"id\":\"hunter2\"}]", 1, "repeats")]
    [InlineData("{\"subscriptions\":[{\"id\":\"a\"}", 1, "incomplete")]
    public void An_error_names_its_line_and_cause_but_no_value(string text, int line, string word)
    {
        var error = Assert.Single(ImportFile.Parse(Encoding.UTF8.GetBytes(text)).Errors);
        Assert.Equal(line, error.Line);
        Assert.Contains(word, error.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0012", 1)]
    [InlineData("mar-12", 1)]
    [InlineData("=HYPERLINK(\"https://example.com\")", 1)]
    [InlineData("@.user\n| \"a\"&\"b\";-1", 40)]
    public void Exported_text_is_a_formula_of_short_literals_and_is_imported_unchanged(string part, int times)
    {
        var text = string.Concat(Enumerable.Repeat(part, times));
        using var csv = new StringWriter();
        SubscriptionCsv.Write([JsonSerializer.SerializeToElement(new { id = "1E5", transformation = text })], csv);
        Assert.Contains("\n\"=\"\"1E5\"\"\",,,\"=\"\"", csv.ToString(), StringComparison.Ordinal);
        var fields = Assert.Single(SubscriptionCsv.Read(csv.ToString()).Rows).Fields;
        Assert.Equal(("1E5", text), ((string?)fields["id"], (string?)fields["transformation"]));
    }
}

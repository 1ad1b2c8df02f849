using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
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
    [InlineData("\ufeffid,callback_url,max_in_flight,paused\r\n0012,https://example.com/a,4,true\r\n\u001a", 2)]
    [InlineData("\ufeff[" + Expected + "]\r\n\u001a", 1)]
    public void A_file_is_read_the_same_however_it_was_saved(string text, int line)
    {
        Encoding[] encodings = [new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode];
        Assert.All(encodings, encoding =>
        {
            var file = ImportFile.Parse([.. encoding.Preamble, .. encoding.GetBytes(text)]);
            Assert.Empty(file.Errors);
            Assert.Equal((line, Expected), (Assert.Single(file.Rows).Line, file.Rows[0].Fields.ToJsonString()));
        });
    }

    [Theory]
    [InlineData("id;authorization\na;Schlüssel", "iso-8859-1", 2)]
    [InlineData("id;authorization\na;Schlüssel", "utf-16", 2)]
    [InlineData("PK\u0003\u0004\u0014\u00FF", "iso-8859-1", 1)]
    public void A_workbook_or_a_file_in_another_encoding_is_refused_with_the_fix(string text, string encoding, int line)
    {
        var file = ImportFile.Parse(Encoding.GetEncoding(encoding).GetBytes(text));

        Assert.Empty(file.Rows);
        Assert.Contains("CSV UTF-8", Assert.Single(file.Errors).Text, StringComparison.Ordinal);
        Assert.Equal(line, file.Errors[0].Line);
    }

    [Fact]
    public async Task A_file_above_64_MiB_is_refused_before_it_is_parsed()
    {
        using var folder = new TempFolder();
        await using (var file = File.Create(folder.File))
        {
            file.SetLength((64 * 1024 * 1024) + 1);
        }

        var (code, _, error) = await CommandRunner.RunAsync("subscription", "import", folder.File);

        Assert.Equal(1, code);
        Assert.Contains("larger than 64 MiB", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1, "header")]
    [InlineData("a,https://example.com/a,hunter2", 1, "header")]
    [InlineData("Title\nid,authorisation\na,hunter2", 2, "authorisation")]
    [InlineData("id,secret,Secret\na,hunter2,", 1, "twice")]
    [InlineData("id,transformation\na,\"{\n}\"\nb,x,hunter2", 4, "quotes")]
    [InlineData("id,authorization\na,\"Bearer hunter2", 2, "authorization: The cell's quotes")]
    [InlineData("id,authorization\na,x\nb,\"Bearer hunter2\nc,y\n", 3, "quotes")]
    [InlineData("id;authorization\r\na; \"Token token=\"hunter2\"\"\r\n", 2, "quotes")]
    [InlineData("id\tauthorization\tpaused\na\t\"Token token=\\\"hunter2\\\"\"\tno\n", 2, "authorization: The cell's quotes")]
    [InlineData("id,authorization\na,\"hunter2\" x\n", 2, "quotes")]
    [InlineData("id,name,authorization\n\na,12\" disc,\"hunter2\" x\n", 3, "authorization: The cell's quotes")]
    [InlineData("sep=§\nid§authorization\na§hunter2\n", 1, "separator")]
    [InlineData("sep=\u001f\nid\u001fauthorization\na\u001fhunter2\n", 1, "separator")]
    [InlineData("id,authorization\na,\"hunter2\"\"\n", 2, "quotes")]
    [InlineData("id,authorization\na,\"", 2, "quotes")]
    [InlineData("id,secret,\"authorization\na,,hunter2", 1, "quotes")]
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

    [Fact]
    public void A_file_with_any_separator_is_imported_or_gets_an_error()
    {
        Assert.All(Enumerable.Range(0, 256).Select(code => (char)code), separator =>
        {
            var file = ImportFile.Parse(Encoding.UTF8.GetBytes($"sep={separator}\nid{separator}paused\na{separator}true\n"));
            Assert.True(file.Errors.Count > 0 || file.Rows.Count == 1);
        });
    }

    [Theory]
    [InlineData("error", "#N/A", "#REF!", "#NAME?", "#DIV/0!", "#NV", "#¡VALOR!", "#Н/Д", "Err:502", "#####", "Bearer #N/A", "=VLOOKUP(A2,B:C,2)")]
    [InlineData("missing", "NULL", "null", "\\N", "(null)", "[NULL]", "<NA>", "NaN", "None", "n/a", "undefined", "-", "********", "Bearer NULL")]
    [InlineData("rounded", "1.23457E+17", "1,23457E+17", "1E+20", "1.2345678901234568e+17", "123456789012345000", "12345678.0")]
    public void A_damaged_cell_is_an_error_in_every_column_unless_it_is_marked_as_text_or_comes_as_JSON(string word, params string[] cells)
    {
        foreach (var cell in cells)
        {
            foreach (var column in new[] { "authorization", "oauth.client_secret", "oauth.client_id", "headers.X-Key", "transformation" })
            {
                var file = SubscriptionCsv.Read($"id;{column}\na;intact\nb;{cell}\n");
                Assert.True(file.Errors is [{ Line: 3 }], $"{column}: {cell}");
                Assert.Matches($"^{column}: .*{word}", file.Errors[0].Text);
            }

            Assert.All(
                [$"id;authorization\na;=\"{cell}\"", JsonSerializer.Serialize(new[] { new { id = "a", authorization = cell } })],
                text => Assert.Equal(cell, (string?)Assert.Single(ImportFile.Parse(Encoding.UTF8.GetBytes(text)).Rows).Fields["authorization"]));
        }
    }

    [Theory]
    [InlineData("authorization", "Token token=\"abc\"", "Token token=\"abc\"")]
    [InlineData("authorization", "\"Token token=\"\"a,b\"\"\" ", "Token token=\"a,b\"")]
    [InlineData("authorization", "#Secret1!", "#Secret1!")]
    [InlineData("authorization", "Bearer nullable", "Bearer nullable")]
    [InlineData("authorization", "12345678901234567890", "12345678901234567890")]
    [InlineData("authorization", "0", null)]
    [InlineData("authorization", "1234567890123450", null)]
    [InlineData("id", "1234567890123450", "1234567890123450")]
    [InlineData("id", "123456789012345000", null)]
    public void A_value_that_only_resembles_damage_is_imported(string column, string cell, string? expected) => Assert.Equal(
        expected, (string?)SubscriptionCsv.Read($"{(column == "id" ? "secret" : "id")},{column}\r\na,{cell}\r\n").Rows.SingleOrDefault()?.Fields[column]);

    [Theory]
    [InlineData("Company,id,authorization\n\"Acme, Inc.\",a,x")]
    [InlineData("id,authorization,Company\na,x,#N/A")]
    [InlineData("""[{"id":"a","Company":"Acme","authorization":"x"}]""")]
    public void Unknown_columns_can_be_ignored_and_are_then_named(string text)
    {
        var file = ImportFile.Parse(Encoding.UTF8.GetBytes(text), ignoreUnknown: true);
        Assert.Empty(file.Errors);
        Assert.Equal(("""{"id":"a","authorization":"x"}""", "Company"), (Assert.Single(file.Rows).Fields.ToJsonString(), Assert.Single(file.IgnoredColumns)));
    }

    [Theory]
    [InlineData("id,authorization,Company\na,Digest x=1, y=2,")]
    [InlineData("id,authorization,Company\na,x,\"Acme\nb,y,Globex")]
    public void An_ignored_column_swallows_neither_half_a_value_nor_the_next_row(string text) =>
        Assert.Contains("quotes", Assert.Single(SubscriptionCsv.Read(text, ignoreUnknown: true).Errors).Text, StringComparison.Ordinal);

    [Theory]
    [InlineData("2.0", "2")]
    [InlineData("\"2\"", "2")]
    [InlineData("\" 2.0\"", "2")]
    [InlineData("2.5", "2.5")]
    [InlineData("\"two\"", "\"two\"")]
    public void JSON_may_write_a_whole_number_with_decimals_or_as_text(string written, string read)
    {
        var file = ImportFile.Parse(Encoding.UTF8.GetBytes($$"""[{"id":"a","max_in_flight":{{written}}}]"""));
        Assert.Equal(read, Assert.Single(file.Rows).Fields["max_in_flight"]!.ToJsonString());
    }

    [Fact]
    public void An_exported_value_that_resembles_damage_is_imported()
    {
        using var csv = new StringWriter();
        SubscriptionCsv.Write([JsonSerializer.SerializeToElement(new { id = "a", transformation = "[none]" })], csv);
        Assert.Equal("[none]", (string?)Assert.Single(SubscriptionCsv.Read(csv.ToString()).Rows).Fields["transformation"]);
    }

    [Theory]
    [InlineData("0012", 1)]
    [InlineData("null", 1)]
    [InlineData("mar-12", 1)]
    [InlineData("=HYPERLINK(\"https://example.com\")", 1)]
    [InlineData("@.user\n| \"a\"&\"b\";-1", 40)]
    public void Exported_text_is_a_formula_and_is_imported_unchanged(string part, int times)
    {
        var text = string.Concat(Enumerable.Repeat(part, times));
        using var csv = new StringWriter();
        SubscriptionCsv.Write([JsonSerializer.SerializeToElement(new { id = "1E5", transformation = text })], csv);
        Assert.Contains("\n\"=\"\"1E5\"\"\",,,\"=\"\"", csv.ToString(), StringComparison.Ordinal);
        var fields = Assert.Single(SubscriptionCsv.Read(csv.ToString()).Rows).Fields;
        Assert.Equal(("1E5", text), ((string?)fields["id"], (string?)fields["transformation"]));
    }

    [Theory]
    [InlineData("@")]
    [InlineData("😀")]
    public void Exported_literals_fit_Excels_limit_of_255_characters(string character)
    {
        var text = "@" + string.Concat(Enumerable.Repeat(character, 600));
        using var csv = new StringWriter();

        SubscriptionCsv.Write([JsonSerializer.SerializeToElement(new { id = "a", transformation = text })], csv);

        var literals = Regex.Matches(csv.ToString(), "(@|😀)+").Select(match => match.Value).ToList();
        Assert.Equal(text, string.Concat(literals));
        Assert.All(literals, literal => Assert.InRange(literal.Length, 1, 255));
    }
}

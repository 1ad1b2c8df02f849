using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Tests.Architecture;

public sealed partial class LineLengthTests
{
    [Fact]
    public void No_line_of_the_product_is_longer_than_the_editor_config_says()
    {
        var setting = File.ReadLines(Repository.PathOf(".editorconfig"))
            .First(line => line.StartsWith("max_line_length", StringComparison.Ordinal));
        var limit = int.Parse(setting.Split('=')[1], CultureInfo.InvariantCulture);

        Assert.DoesNotContain(ReadLines("src"), line => line.Text.Length > limit);
    }

    [Theory]
    [InlineData("tests")]
    [InlineData("bench")]
    public void Only_a_single_literal_may_exceed_160_columns_outside_the_product(string folder) =>
        Assert.DoesNotContain(
            ReadLines(folder), line => line.Text.Length > 160 && !line.IsInRawString && !SingleLiteral().IsMatch(line.Text));

    private static IEnumerable<(string Place, string Text, bool IsInRawString)> ReadLines(string folder)
    {
        var bin = $"{Path.DirectorySeparatorChar}bin{Path.DirectorySeparatorChar}";
        var obj = $"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}";
        var files = Directory.EnumerateFiles(Repository.PathOf(folder), "*.cs", SearchOption.AllDirectories)
            .Where(file => !file.Contains(bin, StringComparison.Ordinal) && !file.Contains(obj, StringComparison.Ordinal));

        foreach (var file in files)
        {
            var isInRawString = false;
            foreach (var (index, text) in File.ReadLines(file).Index())
            {
                yield return ($"{file}:{index + 1}", text, isInRawString);
                isInRawString = isInRawString
                    ? !text.TrimStart().StartsWith("\"\"\"", StringComparison.Ordinal)
                    : RawStringStart().IsMatch(text);
            }
        }
    }

    [GeneratedRegex("""^((?!"{3}).)*"{3,}$""")]
    private static partial Regex RawStringStart();

    /// <summary>A line with one raw, regular or interpolated string, and the punctuation that follows it.</summary>
    [GeneratedRegex("""^ *(\+ |return )?[$@]*("{3}((?!"{3}).)*"{3,}|"(\\.|\{([^{}]|\{[^{}]*\})*\}|[^"\\])*")(u8)?[,;)\]]*$""")]
    private static partial Regex SingleLiteral();
}

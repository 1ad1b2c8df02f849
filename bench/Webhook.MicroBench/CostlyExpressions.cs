using System.Text;

namespace Webhook.MicroBench;

/// <summary>Expressions that spend their whole budget on one kind of work, each with its payload.</summary>
internal static class CostlyExpressions
{
    private static readonly string Letters = $"\"{new string('a', 20_000)}\"";
    private static readonly string Emoji = $"\"{Repeat("ab😀", 4_000, "")}\"";

    public static Dictionary<string, (string Expression, byte[] Payload)> All { get; } = new()
    {
        ["slice"] = Case(ListOf("!@[::-1]"), Letters),
        ["slice of emoji"] = Case(ListOf("@[-1:]"), Emoji),
        ["length of emoji"] = Case(ListOf("length(@)"), Emoji),
        ["reverse of emoji"] = Case(ListOf("reverse(@)"), Emoji),
        ["upper"] = Case(ListOf("upper(@)"), Emoji),
        ["trim"] = Case(ListOf("trim(a,b)"), $$"""{"a":{{Letters}},"b":"{{new string('b', 20_000)}}a"}"""),
        ["contains"] = Case(ListOf("contains(@,'aaabaaa')"), Letters),
        ["escapes"] = Case(ListOf("to_string([@])"), Emoji),
        ["long number"] = Case($"{Repeat("[@,@]", 12, "|")}|to_string(@)", $"1.{new string('1', 60_000)}"),
        ["copied lists"] = Case(Repeat("[@,@]", 30, "|"), "[[[[[[[[1]]]]]]]]"),
        ["copied objects"] = Case(Repeat("{a:@,b:@}", 30, "|"), """{"a":{"a":{"a":{"a":{}}}}}"""),
        ["copied empty names"] = Case(
            $"[{Repeat("@", 8, ",")}]|[{Repeat("@", 1_015, ",")}]|!@",
            Repeat("{\"\":", 60, "") + "{}" + new string('}', 60)),
        ["copied numbers"] = Case(Repeat("[@,@]", 30, "|"), Items("1")),
        ["merge"] = Case(ListOf("!merge(@,@)"), $$"""{"a":{{Items("""{"a":{}}""")}}}"""),
        ["zip"] = Case(ListOf("!zip(@)"), Items("1")),
        ["sort"] = Case(ListOf("!sort(@)"), $"[{string.Join(',', Enumerable.Range(0, 9_000).Select(i => i * 7919 % 9_001))}]"),
        ["dropped nulls"] = Case(ListOf("@[*]"), Items("null")),
        ["dropped lists"] = Case(ListOf("@[]"), Items("[]")),
        ["nested projections"] = Case(ListOf($"@{Repeat("[*]", 50, "")}"), Items("[]")),
        ["long name"] = Case($"[?`[{Repeat("""{"a":1}""", 250, ",")}]`[?{new string('b', 2_000)}]]", Items("1")),
        ["negations"] = ForEachItem($"{new string('!', 50)}@", "1"),
        ["signs"] = ForEachItem($"{new string('-', 50)}@", "1"),
        ["remainders"] = ForEachItem("@%`3e-300`", "1e308"),
        ["comparisons"] = ForEachItem("@<=@", "1"),
        ["fields"] = ForEachItem(Repeat("a", 50, "&&"), """{"a":1}"""),
        ["empty slices"] = ForEachItem($"@{Repeat("[1:]", 50, "")}", "\"\""),
        ["empty projections"] = ForEachItem(Repeat("[]", 50, "|"), "[]"),
        ["empty wildcards"] = ForEachItem(Repeat("*", 50, "||"), "{}"),
        ["new objects"] = ForEachItem(Repeat("{a:@}", 50, "&&"), "1"),
        ["to_number"] = ForEachItem("to_number(@)", "\"1\""),
        ["to_number of text"] = ForEachItem("to_number(@)", "\"x\""),
        ["to_string"] = ForEachItem("to_string(@)", "1"),
        ["event_uuid"] = ForEachItem("event_uuid()", "1"),
    };

    private static (string, byte[]) Case(string expression, string payload) => (expression, Encoding.UTF8.GetBytes(payload));

    private static (string, byte[]) ForEachItem(string step, string item) => Case(ListOf($"@[?({step})&&x]"), Items(item));

    /// <summary>Repeats <paramref name="item"/> as often as an expression's length allows.</summary>
    private static string ListOf(string item) => $"[{Repeat(item, 4_090 / (item.Length + 1), ",")}]";

    private static string Items(string item) => $"[{Repeat(item, 6_000, ",")}]";

    private static string Repeat(string text, int count, string separator) =>
        string.Join(separator, Enumerable.Repeat(text, count));
}

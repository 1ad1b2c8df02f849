using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Webhook.Tests.Delivery.Transformations;

/// <summary>Generates expressions from the whole grammar and every function, and payloads for them.</summary>
/// <param name="random">The source of all choices.</param>
/// <param name="isExtreme">Whether to include huge bounds, long values and long pipes, on which 0.15.0 hangs.</param>
internal sealed class ExpressionGenerator(Random random, bool isExtreme)
{
    // In these forms, a capital stands for any expression (E), a text (T), a number (N), a list (L), an object (O),
    // a slice (S) or an index (I).
    private static readonly Dictionary<char, string[]> Forms = new()
    {
        ['E'] =
        [
            "T", "T", "N", "L", "L", "L", "O", "!E", "(E && E)", "(E || E)", "E == E", "E != E", "N < N", "T <= T", "E > E",
            "E >= E", "(E | E)", "L[I]", "O.a", "not_null(E, E)", "contains(T, T)", "contains(L, E)", "starts_with(T, T)",
            "ends_with(T, T)", "is_test()", "max(L)", "min(L)", "max_by(L, &to_string(E))", "min_by(L, &type(E))",
        ],
        ['T'] =
        [
            "TS", "TS", "TS", "reverse(T)", "lower(T)", "upper(T)", "trim(T)", "trim(T, T)", "trim_left(T, T)",
            "trim_right(T, T)", "join(T, [T, T])", "join(T, words)", "to_string(E)", "type(E)", "event_id()", "event_uuid()",
        ],
        ['N'] =
        [
            "(N + N)", "(N - N)", "(N * N)", "(N / N)", "(N % N)", "(N // N)", "(-N)", "(+N)", "abs(N % `1000`)", "ceil(N)",
            "floor(N)", "avg([N, N])", "sum([N, N])", "length(T)", "length(L)", "to_number(T)", "to_number(to_string(N))",
        ],
        ['L'] =
        [
            "LS", "LS", "L[*]", "L[]", "L[?E]", "L[*].a", "L[*][*].a", "L[*].*", "L[*]S", "L[*].[E]", "L[*].not_null(E)",
            "(L)[I]", "O.*", "[E, E]", "map(&E, L)", "sort(words)", "sort_by(L, &to_string(E))", "reverse(L)", "keys(O)",
            "values(O)", "items(O)", "zip(L, L)", "to_array(E)",
        ],
        ['O'] = ["{a: E, b: E}", "merge(O, O)", "from_items([[T, E]])", "group_by(objects, &E)", "group_by([O, O], &b)"],
    };

    private static readonly Dictionary<char, string[]> Leaves = new()
    {
        ['E'] = ["@", "@", "a", "b", "missing", "`null`", "`true`", "user.name", "\"lesson\""],
        ['T'] = ["text", "text", "text", "plain", "to_string(@)", "''", "'a 😀'", "' 1.50 '", "'01'", "'-2e3'", "'1.'"],
        ['N'] = ["number", "score", "`0`", "`-7`", "`2.50`", "`3000000000`", "`1e308`", "`5e-324`", "`-9223372036854775808`"],
        ['L'] = ["words", "objects", "nested", "nested", "to_array(@)", "`[]`", "`[1, null, [2, null], 3]`"],
        ['O'] = ["user", "objects[0]", "`{}`", "{a: @}"],
    };

    /// <summary>Includes a skin tone, half a flag, a joiner, marks that attach forwards and backwards, and Hangul.</summary>
    private static readonly string[] Characters =
    [
        "a", "b", "c", " ", "é", "部", "😀", "👩", "🏽", "🇩", "❤", "\u200d", "\ufe0f", "\u0301", "\u0600", "\r\n", "\u1100", "가",
    ];

    private static readonly string[] RepeatedSteps =
    [
        "[@, @]", "[@, @][]", "{a: @, b: @}", "not_null(@, @)", "(@ && @)", "(@ || @)", "[[[@]]]", "to_string([@, @])",
        "join('', [@, @])", "merge({a: @}, {b: @})", "zip(@, @)", "@[::-1]", "[@, @][*][*]", "@ + @",
    ];

    public static IEnumerable<string> Functions => Forms.Values.SelectMany(forms => forms)
        .SelectMany(form => Regex.Matches(form, @"\w+(?=\()")).Select(match => match.Value).Distinct();

    public string NextExpression()
    {
        var expression = Expand('E', random.Next(2, 6));
        if (!isExtreme || random.Next(3) > 0)
        {
            return expression;
        }

        var start = Pick(expression, "lesson.id == '1'", "@", "text", "number", "nested");
        var pipe = string.Join(" | ", Enumerable.Repeat(Pick(RepeatedSteps), random.Next(1, 40)));
        return $"{start} | {pipe} | {Expand('E', random.Next(3))}";
    }

    public byte[] NextPayload()
    {
        var scale = isExtreme ? Pick(1, 1, 300) : 1;
        var words = Enumerable.Range(0, random.Next(7) * scale).Select(_ => Text(3));
        return Encoding.UTF8.GetBytes($$"""
            {
              "text": {{Text(12 * scale)}},
              "plain": "{{string.Concat(Enumerable.Repeat("EU-4711", scale))}}",
              "number": 1.{{new string('5', 20 * scale)}},
              "words": [{{string.Join(',', words)}}],
              "objects": [{"a": 1, "b": "x"}, {"a": null, "b": "y"}, {"a": [2, null]}, {"b": "x"}],
              "nested": [[{"a": null}, {"a": 1}, {}], null, [], [[3, null], "abc"], {{Text(4)}}, {"a": null, "b": 2}],
              "user": {"name": "Sample"}, "lesson": {"id": "1"}, "score": 0.875
            }
            """);
    }

    private string Text(int maxLength) =>
        JsonSerializer.Serialize(string.Concat(random.GetItems(Characters, random.Next(maxLength + 1))));

    private string Expand(char symbol, int depth)
    {
        switch (symbol)
        {
            case 'I':
                return Index();
            case 'S':
                return $"[{Pick("", Index())}:{Pick("", Index())}:{Pick("", "-1", "2", "-3", Index())}]";
            case var _ when !Forms.ContainsKey(symbol):
                return $"{symbol}";
        }

        // An operand sometimes has the wrong type.
        var type = random.Next(25) == 0 ? 'E' : symbol;
        return depth <= 0
            ? Pick(Leaves[type])
            : string.Concat(Pick(Forms[type]).Select(part => Expand(part, depth - Pick(1, 1, 2))));
    }

    private string Index()
    {
        var large = isExtreme ? Pick(int.MaxValue, int.MinValue, 999_999_999, -999_999_999, 1L << 40) : random.Next(-999, 1000);
        return FormattableString.Invariant($"{(random.Next(3) == 0 ? large : random.Next(-9, 10))}");
    }

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}

using System.Globalization;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Says how to correct a filter or a transformation. Most syntax errors come from other languages, or from a word processor.
/// </summary>
internal static partial class ExpressionAdvice
{
    /// <summary>
    /// Quoted text, names and JSON, in which no mistake is searched for. An unclosed quote extends to the end; otherwise the rest
    /// would be scanned again from each quote in it.
    /// </summary>
    private const string Quoted = """(?<quoted>'(?>(?:\\.|[^'\\])*)'?|"(?>(?:\\.|[^"\\])*)"?|`(?>(?:\\.|[^`\\])*)`?)""";

    private const string Name = @"(?>\w+(?:[ /-](?!(?i:and|or|in|is|not|like|contains)\b)\w+)*)";

    private const string NameAdvice = "Put a name with a space, a hyphen or an accent in double quotes.";

    private static readonly Mistake Hyphen = new(
        @"(?<=custom_fields\.)(?>\w+(?:-\w+)+)(?![.(])", name => $"\"{name}\"",
        "A hyphen is read as a minus sign. Put a name with a hyphen in double quotes.");

    private static readonly Mistake HugeIndex = new(
        @"(?<!\w)[0-9]{10,}", index => int.TryParse(index.Value, CultureInfo.InvariantCulture, out _) ? index.Value : "999999999",
        "An index or a slice's bound beyond 2,147,483,647 is read as 0.");

    /// <summary>Each correction is applied to the result of the previous corrections.</summary>
    private static readonly Mistake[] Mistakes =
    [
        new(@"[^\S \t\r\n]|\p{Cf}", _ => " ", "Replace non-breaking spaces and invisible characters with ordinary spaces."),
        new(
            "[‘’‚“”„´«][^‘’“”´»]*[‘’“”´»]", text => Shape.Quote(text.Value[1..^1]),
            "Replace the curly quotes with straight ones: ' for text, and \" for a field's name."),
        new(
            """(?<=\w)(?:\.'(?<name>[^']+)'|\[\s*(?:'(?<name>[^']+)'|"(?<name>[^"]+)")\s*\])""",
            field => $".\"{field.Groups["name"]}\"", "Select a field with a dot, and put its name in double quotes."),
        new(@"(?<=[{,]\s*)'[^']+'(?=\s*:)", key => $"\"{key.Value[1..^1]}\"", "Put a key in double quotes, not single quotes."),
        new($@"(?<=custom_fields\.){Name}(?![.(])|(?<=[{{,]\s*){Name}(?=\s*:)", QuoteName, NameAdvice),
        new(@"(?<![=!<>])(?:===|=)(?![=<>])", _ => "==", "Compare with ==."),
        new("<>|!==|≠", _ => "!=", "Write != for “not equal”."),
        new("=>|≥", _ => ">=", "Write >= for “at least”."),
        new("=<|≤", _ => "<=", "Write <= for “at most”."),
        new(@"(?<=[\s)])(?i:and)(?=[\s(])|(?<=[^\s&,(]\s*)&(?!&)", _ => "&&", "Write && for “and”."),
        new(@"(?<=[\s)])(?i:or)(?=[\s(])", _ => "||", "Write || for “or”."),
        new(
            @"(?<=\s)(?i:is\s+(?<not>not\s+)?null)\b", test => test.Groups["not"].Success ? "!= `null`" : "== `null`",
            "Test for a missing value with == `null` or != `null`."),
        new(
            @"(?<![\w.])(?<field>(?>[\w.]+))\s+(?i:(?<not>not\s+)?in)\s*[(\[](?<items>[^)\]]*)[)\]]",
            list => $"{(list.Groups["not"].Success ? "!" : "")}contains([{list.Groups["items"]}], {list.Groups["field"]})",
            "Match several values with contains([…], field)."),
        new(@"(?<![\w.])(?i:not)(?:\s+(?=\w*\()|(?=\())", _ => "!", "Write ! for “not”."),
        new(@"(?<![\w.])(?i:not)(?=\s+\w)", null, "Write != or !(…) for “not”."),
        new(
            @"(?<=[\w""][\s.]+)(?i:like|contains|includes|(?:starts|ends)_?with)(?=\s*\(?\s*['""])|=~", null,
            "Search text with a function, as in contains(lesson.title, 'Safety'), or with starts_with or ends_with."),
        new(
            @"`(?!(?:true|false|null)\s*`)\p{L}[^`]*`", text => Shape.Quote(text.Value[1..^1]),
            "Put text in single quotes. Backticks are for numbers, `true`, `false` and `null`."),
        new(
            @"(?<=[._]u?id\s*[=!]=\s*)\d[\w-]*|(?<![\w.])(?>\d+)(?=(?>[\d,\s]*)\],\s*[\w.]*[._]u?id\s*\))", id => $"'{id}'",
            "Put ids in single quotes, because they are text."),
        new(@"(?<![\w.])\d{4}-\d\d-\d\d[\w:.]*", date => $"'{date}'", "Put dates in single quotes."),
        new(
            @"(?<=[=!]=\s*)\p{L}(?>[\w.@-]*(?: [\w.@-]+)*)(?=\s*(?:$|&&|\|\||\)))",
            text => text.Value.All(IsPathCharacter) ? text.Value : Shape.Quote(text.Value), "Put text in single quotes."),
        // The second lookahead skips indexes and slices.
        new(
            @"(?<![\w.])(?!(?<=\[[\d:\s-]{0,40})[\d:\s-]{0,40}\])(?<number>\d+(?:\.\d+)?)(?: ?%(?!\s*[\w`]))?",
            number => $"`{number.Groups["number"]}`", "Put numbers in backticks."),
        new(@"(?<![\w""])(?>\w*[^\x00-\x7f]\w*)", QuoteName, NameAdvice),
        new("""'(?!(?>(?:\\.|[^'\\])*)')|"(?![^"]*")|`(?![^`]*`)""", null,
            @"A closing quote is missing. Inside text, write an apostrophe as \'."),
    ];

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex PlainName { get; }

    [GeneratedRegex(Quoted)]
    private static partial Regex QuotedText { get; }

    /// <summary>Whether a field's name needs no quotes.</summary>
    public static bool IsPlainName(string name) => PlainName.IsMatch(name);

    /// <summary>Returns advice on the syntax, or else on the fields and types; null if there is none.</summary>
    /// <param name="expression">The JMESPath expression.</param>
    /// <param name="isFilter">Whether the expression must be a condition.</param>
    /// <param name="label">The <see cref="TypeSelection.LabelOf"/> of the expression's type.</param>
    public static string? For(string expression, bool isFilter, string? label = null)
    {
        if (string.IsNullOrWhiteSpace(expression) || expression.Length > SettingsRules.MaxTransformationLength)
        {
            return null;
        }

        if (IsValid(expression))
        {
            if (HugeIndex.IsIn(expression, out var smaller))
            {
                return $"{HugeIndex.Advice} Try: {smaller}";
            }

            // A custom field such as cost-center is valid, as a subtraction.
            return Hyphen.IsIn(expression, out var quoted)
                ? $"{Hyphen.Advice} Try: {quoted}"
                : ExpressionLinter.Check(expression, isFilter, label);
        }

        var advice = new List<string>();
        foreach (var mistake in Mistakes)
        {
            if (mistake.IsIn(expression, out expression))
            {
                advice.Add(mistake.Advice);
            }
        }

        if (IsValid(expression))
        {
            // Never suggest an expression that would get a warning.
            advice.Add(ExpressionLinter.Check(expression, isFilter, label) ?? $"Try: {expression}");
        }

        return advice.Count > 0 ? string.Join(' ', advice.Distinct(StringComparer.Ordinal)) : null;
    }

    private static string QuoteName(Match name) =>
        IsPlainName(name.Value) || !name.Value.Any(char.IsLetter) ? name.Value : $"\"{name}\"";

    private static bool IsPathCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '.';

    /// <summary>Returns an error if parentheses are nested too deeply. The parser does not report them.</summary>
    public static string? CheckParentheses(string expression)
    {
        var depth = 0;
        foreach (var character in QuotedText.Replace(expression, ""))
        {
            if (character == ')')
            {
                depth--;
            }
            else if (character == '(' && ++depth > ExpressionBuilder.MaxDepth)
            {
                return $"Parentheses are nested more than {ExpressionBuilder.MaxDepth} levels deep. Remove the unnecessary ones.";
            }
        }

        return null;
    }

    private static bool IsValid(string expression) => TransformationExpression.TryParse(expression) is not null;

    /// <param name="pattern">Matches the mistake.</param>
    /// <param name="correct">Returns the replacement, or the match if it is correct. Null if there is no simple fix.</param>
    /// <param name="advice">The rule that the mistake breaks.</param>
    private sealed class Mistake(string pattern, MatchEvaluator? correct, string advice)
    {
        private readonly Regex _regex = new($"{pattern}|{Quoted}", RegexOptions.ExplicitCapture);

        public string Advice => advice;

        public bool IsIn(string expression, out string corrected)
        {
            if (correct is null)
            {
                corrected = expression;
                return _regex.Matches(expression).Any(match => !match.Groups["quoted"].Success);
            }

            corrected = _regex.Replace(expression, match => match.Groups["quoted"].Success ? match.Value : correct(match));
            return corrected != expression;
        }
    }
}

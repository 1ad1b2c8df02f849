using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

public enum FilterKind
{
    All,
    Passed,
    MinimumScore,
    Lessons,
    Expression,

    /// <summary>The user has not yet chosen a filter for a new event type.</summary>
    Unanswered,
}

/// <summary>One filter's choices. Only the expression is stored, so the choices are recognized from its text.</summary>
internal sealed partial class FilterForm
{
    private const string PassedExpression = "score_percent >= lesson.retake_score";

    // old data: 0.22
    /// <summary>Starts a preset that was saved when one filter served all types.</summary>
    private const string LessonGuard = $"type != '{EventType.Lesson}' || ";

    private bool _hasList;

    public FilterKind Kind { get; set; }

    public string Score { get; set; } = "80";

    /// <summary>Lesson ids, separated by commas, semicolons, tabs or line breaks, and quoted as in CSV if necessary.</summary>
    public string Lessons { get; set; } = "";

    public string Custom { get; set; } = "";

    public IReadOnlyList<string> LessonIds =>
    [
        .. EntryPattern.Matches(Lessons).Select(ReadEntry).Where(id => id.Length > 0).Distinct(StringComparer.Ordinal),
    ];

    /// <summary>What the user must still enter; null if <see cref="Expression"/> is complete.</summary>
    public string? Problem => Kind switch
    {
        FilterKind.Unanswered => "Choose which events to send.",
        FilterKind.MinimumScore when ParseScore() is null => "Enter a score from 0 to 100.",
        FilterKind.Lessons when LessonIds.Count == 0 => "Enter at least one lesson ID.",
        FilterKind.Expression when string.IsNullOrWhiteSpace(Custom) => "Enter a condition.",
        _ => null,
    };

    /// <summary>Empty for no filter.</summary>
    public string Expression => Problem is not null ? "" : Kind switch
    {
        FilterKind.Passed => PassedExpression,
        FilterKind.MinimumScore => string.Create(CultureInfo.InvariantCulture, $"score_percent >= `{ParseScore()}`"),
        // The default encoder escapes backticks, which would end the literal.
        FilterKind.Lessons => $"contains(`{JsonSerializer.Serialize(LessonIds)}`, lesson.id)",
        FilterKind.Expression => InvisibleCharacters.Trim(Custom),
        _ => "",
    };

    public string Summary => Kind switch
    {
        FilterKind.Passed => "Passed and unscored lessons",
        FilterKind.MinimumScore => $"Score of at least {Score}%, or no score",
        FilterKind.Lessons => $"{(LessonIds.Count == 1 ? "Lesson" : "Lessons")} {FormatList(LessonIds)}",
        FilterKind.Expression => Custom,
        _ => _hasList ? "None" : "None (all lessons)",
    };

    public FilterDraft Draft => new(Kind, Score, Lessons, Custom);

    [GeneratedRegex("^score_percent >= `(.+)`$")]
    private static partial Regex ScorePattern { get; }

    [GeneratedRegex(@"^contains\(`(\[.+\])`, lesson\.id\)$")]
    private static partial Regex LessonsPattern { get; }

    /// <summary>An entry of <see cref="Lessons"/>. <c>lesson-list.js</c> has the same pattern.</summary>
    [GeneratedRegex(""" *"((?:[^"\r]|"")+)" *(?=[,;\t\r\n]|$)|[^,;\t\r\n]+""")]
    private static partial Regex EntryPattern { get; }

    /// <summary>Whether the list can hold the id. A text area turns a carriage return into a line feed.</summary>
    public static bool CanList(string id) => !id.Contains('\r', StringComparison.Ordinal);

    /// <summary>Writes an id as an entry of <see cref="Lessons"/>.</summary>
    public static string FormatEntry(string id) =>
        id.AsSpan().ContainsAny(",;\t\n\"") || InvisibleCharacters.Trim(id) != id
            ? $"\"{id.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : id;

    /// <summary>
    /// Selects the choice that does exactly what the expression does for a type, whose <see cref="TypeSelection.LabelOf"/> is
    /// <paramref name="label"/>. Its <see cref="Expression"/> differs only by a preset's test of <c>type</c>.
    /// </summary>
    public static FilterForm Parse(string? expression, string? label = null)
    {
        expression ??= "";
        var isGuarded = label is not null && expression.StartsWith(LessonGuard, StringComparison.Ordinal);
        var condition = isGuarded ? expression[LessonGuard.Length..] : expression;
        FilterForm[] choices =
        [
            new(),
            new() { Kind = FilterKind.Passed },
            new() { Kind = FilterKind.MinimumScore, Score = ScorePattern.Match(condition).Groups[1].Value },
            new() { Kind = FilterKind.Lessons, Lessons = ReadLessons(condition) },
        ];
        var form = Array.Find(choices, choice => choice.Expression == condition) switch
        {
            { } preset when TypeSelection.IsLesson(label) || preset.Kind == FilterKind.All => preset,
            not null when isGuarded => new FilterForm(),
            _ => new FilterForm { Kind = FilterKind.Expression, Custom = expression },
        };
        form._hasList = label is not null;
        return form;
    }

    public static FilterForm From(FilterDraft draft) =>
        new() { Kind = draft.Kind, Score = draft.Score, Lessons = draft.Lessons, Custom = draft.Custom };

    /// <summary>Switches to another choice. A custom expression starts from the previous choice.</summary>
    public void Select(FilterKind kind)
    {
        Custom = kind == FilterKind.Expression && Custom.Length == 0 ? Expression : Custom;
        Kind = kind;
    }

    private static string FormatList(IEnumerable<string> ids) => string.Join(", ", ids.Select(FormatEntry));

    private static string ReadEntry(Match entry) => entry.Groups[1] is { Success: true } quoted
        ? quoted.Value.Replace("\"\"", "\"", StringComparison.Ordinal)
        : InvisibleCharacters.Trim(entry.Value);

    private static string ReadLessons(string expression)
    {
        try
        {
            return LessonsPattern.Match(expression) is { Success: true } list
                ? FormatList(JsonSerializer.Deserialize<string?[]>(list.Groups[1].Value)!.OfType<string>())
                : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }

    private decimal? ParseScore() =>
        decimal.TryParse(
            Score.Trim().TrimEnd('%', ' ').Replace(',', '.'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture,
            out var score)
        && score <= 100
            ? score
            : null;
}

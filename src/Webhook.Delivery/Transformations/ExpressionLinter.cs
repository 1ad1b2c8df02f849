using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Finds the parts of a valid expression that cannot mean what they say, given the payload's schema. Custom fields and the
/// results of projections can be anything, so they never cause a warning.
/// </summary>
internal sealed class ExpressionLinter(string text, string? label)
{
    private const int MaxWarnings = 3;

    private const int MaxWarningLength = 400;

    /// <summary>
    /// Bounds the comparisons, list items and fields that are examined. A pipe that repeats <c>@</c> doubles them at each step.
    /// </summary>
    private const int MaxSteps = 4_000;

    private readonly List<string> _warnings = [];
    private readonly Shape _event = Shape.EventFor(label);
    private long _steps;

    /// <summary>Where a value stands, which decides what an unknown name or a constant probably means.</summary>
    private enum Role
    {
        Value,
        MaybeText,
        Condition,
    }

    /// <summary>Returns the first warnings, each with its correction; null if there are none.</summary>
    /// <exception cref="TransformationException">The expression is invalid.</exception>
    public static string? Check(string expression, bool isFilter, string? label)
    {
        var linter = new ExpressionLinter(expression, label);
        linter.Visit(TransformationExpression.Parse(expression).Root, linter._event, isFilter ? Role.Condition : Role.Value);
        var warnings = linter._warnings.Distinct(StringComparer.Ordinal).Take(MaxWarnings).ToList();
        if (linter._steps > MaxSteps)
        {
            warnings.Add("The expression is so complex that we could not check everything. Test it with the preview.");
        }

        return warnings.Count > 0 ? string.Join(' ', warnings) : null;
    }

    /// <summary>A name without quotes, including one whose hyphens were parsed as subtractions; otherwise null.</summary>
    private static string? WordOf(MeteredExpression node) => node.Inner switch
    {
        JmesPathIdentifier identifier => identifier.Name,
        // A negation is a subtraction with one operand.
        Arithmetic { Symbol: "-" } when node.Operands is [var first, var second]
            && WordOf(first) is { } left && WordOf(second) is { } right => $"{left}-{right}",
        _ => null,
    };

    private static ValueKind KindOf(string function) => function switch
    {
        "contains" or "starts_with" or "ends_with" or "is_test" => ValueKind.Boolean,
        "abs" or "avg" or "ceil" or "floor" or "length" or "sum" or "to_number" => ValueKind.Number,
        "event_id" or "event_uuid" or "join" or "lower" or "to_string" or "type" or "upper" => ValueKind.Text,
        "trim" or "trim_left" or "trim_right" => ValueKind.Text,
        _ => ValueKind.Unknown,
    };

    /// <summary>Shortens a name that becomes part of another, so that names cannot double at each step of a pipe.</summary>
    private static string ShortName(Shape shape) => Truncation.Shorten(shape.Name, 100);

    private Shape Visit(MeteredExpression node, Shape current, Role role = Role.Value)
    {
        // A function applies an &expression to each item of a list.
        current = node.IsExpressionType ? Shape.Unknown : current;
        var operands = node.Operands;
        switch (node.Inner)
        {
            case JmesPathIdentifier identifier:
                return Select(current, identifier.Name, role);
            case Arithmetic { Symbol: "-" } when WordOf(node) is { } word && current.Fields is { } fields
                && !word.Split('-').All(fields.ContainsKey):
                return Select(current, word, role);
            case JmesPathLiteral literal:
                return Shape.FromConstant(literal.Value);
            case JmesPathRawString:
                return Shape.FromConstant(new JValue(node.Name));
            case JmesPathCurrentNodeExpression:
                return current;
            case PathStep or JmesPathPipeExpression:
                return VisitChain(node, current);
            case JmesPathIndex or JmesPathProjection:
                return VisitProjection(node, current);
            case JmesPathMultiSelectList:
                return new Shape(ValueKind.List, "a list")
                {
                    Items = [.. operands.Select(item => Visit(item, current, Role.MaybeText))],
                };
            case JmesPathMultiSelectHash:
                return new Shape(ValueKind.Object, "the object")
                {
                    Fields = node.Keys.Zip(operands)
                        .ToDictionary(item => item.First, item => Visit(item.Second, current, Role.MaybeText)),
                };
            case JmesPathFunctionExpression:
                return VisitFunction(node, current);
            case JmesPathNotExpression:
                return Shape.Condition with { Name = $"!{ShortName(Visit(operands[0], current))}", Operator = "!" };
            case JmesPathAndExpression or JmesPathOrExpression:
                return VisitJunction(node, current, role);
            case Arithmetic arithmetic:
                return VisitArithmetic(node, arithmetic.Symbol, current);
            default:
                return VisitComparison(node, node.Name!, current);
        }
    }

    private Shape VisitChain(MeteredExpression node, Shape current)
    {
        var left = Visit(node.Operands[0], current);
        var warnings = _warnings.Count;
        var right = Visit(node.Operands[1], left);
        if (node.Inner is not JmesPathPipeExpression)
        {
            // After a projection, the right side gives one result for each item.
            return left.Kind == ValueKind.Unknown && !left.IsPath ? Shape.Unknown : right;
        }

        if (left.Kind == ValueKind.Boolean && _warnings.Count > warnings)
        {
            _warnings.RemoveRange(warnings, _warnings.Count - warnings);
            Warn("A single | passes the result on its left to the expression on its right. For “or”, write ||.");
        }

        return right;
    }

    private Shape VisitProjection(MeteredExpression node, Shape current)
    {
        if (node.Inner is not JmesPathHashWildcardProjection
            && current.Kind is ValueKind.Object or ValueKind.Number or ValueKind.Boolean)
        {
            Warn(current == _event
                ? "An expression gets one event, not a list. Write it without [ ], as in score_percent >= `80`."
                : $"{current.Name} is {current.KindName}, not a list, so [ ] selects nothing from it.");
        }

        Array.ForEach(node.Operands, condition => Visit(condition, Shape.Unknown));
        return node.Inner is Slice && current.Kind == ValueKind.Text
            ? new Shape(ValueKind.Text, ShortName(current) + node.Inner)
            : Shape.Unknown;
    }

    private Shape VisitFunction(MeteredExpression node, Shape current)
    {
        var function = node.Name!;
        var arguments = node.Operands
            .Select((argument, i) => Visit(argument, current, i > 0 ? Role.MaybeText : Role.Value)).ToList();
        if (function is "contains" or "starts_with" or "ends_with" && arguments is [var subject, var part]
            && TrySpend(subject.Items.Count))
        {
            Warn(ComparisonCheck.Search(function, subject, part));
            Warn(subject.Items.Select(item => CheckTypeName(part, item)).FirstOrDefault(warning => warning is not null));
        }

        var name = $"{function}({string.Join(", ", arguments.Select(ShortName))})";
        return new Shape(KindOf(function), name);
    }

    private Shape VisitArithmetic(MeteredExpression node, string symbol, Shape current)
    {
        var operands = Array.ConvertAll(node.Operands, operand => Visit(operand, current));
        if (Array.Find(operands, operand => operand.Kind == ValueKind.Text) is not { } operand)
        {
            return new Shape(ValueKind.Number, "the calculation");
        }

        if (symbol == "+" && operands.Length == 2)
        {
            Warn("+ adds only numbers, so with text the result is always null. Combine text with join(), as in "
                + "join('', [user.name, ' scored ', to_string(score_percent)]). To calculate with text, use to_number().");
        }
        else
        {
            Warn($"{ShortName(operand)} is text, so a calculation with it is always null. "
                + (operand.IsDate ? "Dates can only be compared." : "Convert it with to_number()."));
        }

        return Shape.Unknown;
    }

    private Shape VisitComparison(MeteredExpression node, string comparator, Shape current)
    {
        var isReversed = node.Operands[1].Inner is PathStep;
        var left = Visit(node.Operands[0], current, isReversed ? Role.MaybeText : Role.Value);
        var takesText = left.Constant is null && (left.Kind != ValueKind.Number || node.Operands[1].Inner is JmesPathIdentifier);
        var right = Visit(node.Operands[1], current, takesText ? Role.MaybeText : Role.Value);
        Warn(ComparisonCheck.Compare(left, comparator, right) ?? CheckTypeName(left, right) ?? CheckTypeName(right, left));
        return left.IsPath && right is { Constant: not null, Kind: ValueKind.Number or ValueKind.Text }
            ? Shape.Condition with { Tests = [new FieldTest(left.Name, comparator, right.Name)] }
            : Shape.Condition;
    }

    private string? CheckTypeName(Shape field, Shape value)
    {
        if (field is not { IsPath: true, Name: EventType.Field } || value.ConstantText is not { } name || name == label)
        {
            return null;
        }

        return $"This expression sees only events of the type {label}, so type is never {ShortName(value)}.";
    }

    private Shape VisitJunction(MeteredExpression node, Shape current, Role role)
    {
        var junction = node.Inner is JmesPathAndExpression ? "&&" : "||";
        var left = Visit(node.Operands[0], current, role == Role.Condition ? role : Role.Value);
        var right = Visit(node.Operands[1], current, role == Role.Condition ? role : Role.MaybeText);
        var isAlternative = role == Role.Condition && left.Kind == ValueKind.Boolean;
        if (Array.Find([left, isAlternative ? right : left], IsTextOrNumber) is { } constant)
        {
            Warn($"{constant.Name} is a constant, not a condition. Give each side of {junction} its own comparison, or match "
                + "several values as in contains(['1000', '1001'], lesson.id).");
        }

        if (left.Kind != right.Kind || left.Kind is ValueKind.Unknown or ValueKind.List or ValueKind.Object)
        {
            return Shape.Unknown;
        }

        if (left.Kind != ValueKind.Boolean)
        {
            // A default such as `0` keeps a score within its range.
            var isDefault = junction == "||" && left.Max is { } max && right.Constant?.Value<double>() <= max;
            return isDefault
                ? left with { IsPath = false }
                : new Shape(left.Kind, $"{ShortName(left)} {junction} {ShortName(right)}");
        }

        var (before, after) = (TestsOf(left), TestsOf(right));
        if (!TrySpend((long)before.Count * after.Count))
        {
            return Shape.Condition;
        }

        Warn(before.SelectMany(first => after.Select(second => ComparisonCheck.Join(first, junction, second)))
            .FirstOrDefault(warning => warning is not null));
        return Shape.Condition with { Operator = junction, Tests = [.. before, .. after] };

        IReadOnlyList<FieldTest> TestsOf(Shape side) => (side.Operator ?? junction) == junction ? side.Tests : [];

        static bool IsTextOrNumber(Shape side) => side is { Constant: not null, Kind: ValueKind.Text or ValueKind.Number };
    }

    private Shape Select(Shape parent, string name, Role role)
    {
        if (parent.Fields?.GetValueOrDefault(name) is { } field)
        {
            return field;
        }

        if (parent.Kind is ValueKind.Unknown or ValueKind.Object && parent.Fields is null)
        {
            var key = ExpressionAdvice.IsPlainName(name) ? name : $"\"{name}\"";
            return parent.IsPath ? new Shape(ValueKind.Unknown, $"{parent.Name}.{key}") { IsPath = true } : Shape.Unknown;
        }

        // A bare null is a field that does not exist, and so works as intended.
        if (name == "null")
        {
            return Shape.FromConstant(JValue.CreateNull());
        }

        Warn(DescribeMissing(parent, name, role));
        return Shape.Unknown;
    }

    private string DescribeMissing(Shape parent, string name, Role role)
    {
        if (name.ToLowerInvariant() is ("true" or "false" or "null") and var keyword)
        {
            return $"{name} is read as a field's name. Write `{keyword}` in backticks.";
        }

        if (name.Contains("==", StringComparison.Ordinal))
        {
            return "Double quotes name a field. Remove those around the condition.";
        }

        if (parent.Fields is null)
        {
            return $"{parent.Name} is {parent.KindName}, and has no field {name}.";
        }

        var missing = $"There is no field {(parent.IsPath ? $"{parent.Name}." : "")}{name}.";
        if (ReferenceEquals(parent.Fields, _event.Fields) && Shape.Event.Fields!.ContainsKey(name))
        {
            return $"{missing} Only lessons have that field, so remove the part that reads it.";
        }

        var candidates = parent.Descendants.Concat(_event.Descendants).TakeWhile(_ => TrySpend(1));
        var path = FieldSuggestion.Find(candidates, name);
        var suggestion = path is null ? "" : $" Did you mean {path}?";
        if (role == Role.MaybeText)
        {
            var cause = text.Contains($"\"{name}\"", StringComparison.Ordinal) ? " Double quotes name a field." : "";
            return $"{missing}{suggestion}{cause} For text, use single quotes: {Shape.Quote(name)}.";
        }

        var fields = $" The fields of {parent.Name} are {string.Join(", ", parent.Fields.Keys)}.";
        if (path is null)
        {
            return $"{missing}{fields} Custom fields are in user.custom_fields.";
        }

        // lesson.name resembles user.name, but more likely means lesson.title.
        return missing + suggestion + (parent.IsPath && !path.StartsWith(parent.Name, StringComparison.Ordinal) ? fields : "");
    }

    private bool TrySpend(long steps)
    {
        _steps += steps;
        return _steps <= MaxSteps;
    }

    private void Warn(string? warning)
    {
        if (warning is not null)
        {
            _warnings.Add(Truncation.Shorten(warning, MaxWarningLength));
        }
    }
}

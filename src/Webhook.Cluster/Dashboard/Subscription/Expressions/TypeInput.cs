using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>What a form shows as one event type's filter and transformation.</summary>
public sealed class TypeInput
{
    private readonly string? _label;
    private readonly string? _initialFilter;
    private readonly string? _initialTransformation;

    /// <param name="type">The event type.</param>
    /// <param name="stored">The subscription's types and expressions.</param>
    /// <param name="isNew">Whether the form must ask, because it adds the type to a subscription that has expressions.</param>
    internal TypeInput(string type, TypeSelection stored, bool isNew)
    {
        Type = type;
        IsNew = isNew;
        _label = stored.LabelOf(type);
        if (isNew)
        {
            // Sending everything is preselected only if that is what the other types do.
            var others = stored.Types.Append(Messages.EventType.Lesson).Append(type).Select(stored.For).ToList();
            Filter = new FilterForm { Kind = others.Exists(e => e.Filter is not null) ? FilterKind.Unanswered : FilterKind.All };
            Transforms = others.Exists(e => e.Transformation is not null) ? null : false;
        }
        else
        {
            Filter = FilterForm.Parse(stored.For(type).Filter, _label);
            Transformation = stored.For(type).Transformation ?? "";
            Transforms = true;
        }

        _initialFilter = FilterText;
        _initialTransformation = TransformationText;
    }

    public string Type { get; }

    public bool IsNew { get; }

    public string Transformation { get; set; } = "";

    /// <summary>Whether <see cref="Transformation"/> applies; null until the user has answered for a new type.</summary>
    public bool? Transforms { get; set; }

    /// <summary>Counts the copied filters. Each gets a new field, because the server never writes into one.</summary>
    internal int FilterCopies { get; private set; }

    /// <inheritdoc cref="FilterCopies"/>
    internal int TransformationCopies { get; private set; }

    internal FilterForm Filter { get; set; }

    /// <summary>Empty for no filter; null if the input is incomplete.</summary>
    internal string? FilterText => Filter.Problem is null ? Filter.Expression : null;

    /// <summary>Empty for no transformation; null if the input is incomplete.</summary>
    internal string? TransformationText
    {
        get
        {
            if (TransformationProblem is not null)
            {
                return null;
            }

            return Transforms == true ? InvisibleCharacters.Trim(Transformation) : "";
        }
    }

    /// <summary>What the user must still enter; null if the input is complete.</summary>
    internal string? TransformationProblem => Transforms switch
    {
        null => "Choose what the body contains.",
        true when IsNew && InvisibleCharacters.Trim(Transformation).Length == 0 => "Enter a transformation.",
        _ => null,
    };

    internal bool IsFilterEdited => Filter.Kind != FilterKind.Unanswered && (FilterText is null || FilterText != _initialFilter);

    internal bool IsTransformationEdited => TransformationText is { } text && text != _initialTransformation;

    internal void CopyFilter(string expression)
    {
        Filter = FilterForm.Parse(expression, _label);
        FilterCopies++;
    }

    internal void CopyTransformation(string expression)
    {
        Transformation = expression;
        Transforms = !IsNew || expression.Length > 0;
        TransformationCopies++;
    }
}

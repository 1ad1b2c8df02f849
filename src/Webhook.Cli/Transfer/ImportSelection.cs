using System.Text.Json.Nodes;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using static Webhook.Domain.TypeExpressions;

namespace Webhook.Cli.Transfer;

/// <summary>What a row changes in a subscription's event types and expressions.</summary>
internal sealed class ImportSelection
{
    private readonly ImportRow _row;
    private readonly TypeSelection _stored;

    /// <param name="row">The row.</param>
    /// <param name="current">The subscription as the API returns or exports it; null if it does not exist.</param>
    public ImportSelection(ImportRow row, JsonObject? current)
    {
        _row = row;
        _stored = current is null ? default : SelectionFields.ReadStored(current);
        if (SelectionFields.ReadChange(row.Fields) is not { } change)
        {
            // The node says what is wrong.
            Changed = [.. SelectionFields.Names.Where(row.Fields.ContainsKey)];
            Request = new JsonObject(Changed.Select(name => KeyValuePair.Create(name, row.Fields[name]?.DeepClone())));
            return;
        }

        var isNew = current is null || (string?)current["callback_url"] == RemovalRules.Url;
        var needsCheck = false;
        // old data: 0.22
        if (SelectionFields.AreShared(row))
        {
            var copied = SelectionFields.AddCopies(change, _stored);
            if (isNew || row.IsRecovery || _stored.After(copied) == _stored)
            {
                change = copied;
            }
            else
            {
                // Removing a shared expression would look like no change, if lessons have no copy of it.
                needsCheck = !_stored.Selects(EventType.Lesson);
            }
        }

        change = KeepSkipped(change);
        if (row.IsRecovery)
        {
            change = Complete(change);
        }

        Changed = FindDifferences(_stored.After(change));
        if (Changed.Count == 0 && !needsCheck)
        {
            return;
        }

        SelectionFields.Write(change, Request);
        foreach (var (name, _) in Request.Where(field => isNew && field.Value is null).ToList())
        {
            Request.Remove(name);
        }
    }

    /// <summary>The fields of the <c>PUT</c>: none, or also the unchanged ones, because a request must name them.</summary>
    public JsonObject Request { get; } = [];

    /// <summary>The fields that get another value.</summary>
    public IReadOnlyList<string> Changed { get; }

    /// <summary>The types that stay selected in a recovery, and keep their stored entries because the export has none.</summary>
    public IReadOnlyList<string> MissingEntries { get; private set; } = [];

    /// <summary>Replaces each skipped expression with the stored one, so that the request still names it.</summary>
    private SettingsChange KeepSkipped(SettingsChange change)
    {
        if (IsSkipped(Field))
        {
            return KeepAllExpressions(change.EventTypes);
        }

        var lessons = Keep(EventType.Lesson, new TypeExpressions(change.Filter.Value, change.Transformation.Value));
        return change with
        {
            Filter = change.Filter with { Value = lessons.Filter },
            Transformation = change.Transformation with { Value = lessons.Transformation },
            Expressions = change.Expressions.Select(entries =>
                entries.ToDictionary(entry => entry.Key, entry => entry.Value is { } given ? Keep(entry.Key, given) : null)),
        };

        TypeExpressions Keep(string type, TypeExpressions given) => new(
            IsSkipped(FieldOf(type, FilterField)) ? _stored.For(type).Filter : given.Filter,
            IsSkipped(FieldOf(type, TransformationField)) ? _stored.For(type).Transformation : given.Transformation);
    }

    /// <summary>Still selects the row's types, because even a paused subscription turns other types away.</summary>
    private SettingsChange KeepAllExpressions(Optional<string> types)
    {
        // The stored expressions may read type, which lessons have only with a list.
        var needsList = types is { IsGiven: true, Value: null } && _stored.List is not null;
        return SettingsChange.None with { EventTypes = needsList ? EventType.Lesson : types };
    }

    /// <summary>Names everything that the node can ask for, and deletes the entries that the export does not have.</summary>
    private SettingsChange Complete(SettingsChange change)
    {
        var entries = change.Expressions.Value?.ToDictionary() ?? [];
        foreach (var type in change.Expressions.IsGiven ? _stored.Entries?.Keys ?? [] : [])
        {
            entries.TryAdd(type, null);
        }

        var result = _stored.After(change.WithEntries(entries));
        var lessons = result.For(EventType.Lesson);
        change = change with { Filter = lessons.Filter, Transformation = lessons.Transformation };
        if (!result.HasExpressions)
        {
            return change.WithEntries(null);
        }

        MissingEntries = [.. result.OtherTypes.Where(type => entries.GetValueOrDefault(type) is null)];
        foreach (var type in MissingEntries)
        {
            entries[type] = _stored.For(type);
        }

        return change.WithEntries(entries);
    }

    private List<string> FindDifferences(TypeSelection changed)
    {
        var (before, after) = (_stored.For(EventType.Lesson), changed.For(EventType.Lesson));
        string?[] fields =
        [
            Equals(_stored.List, changed.List) ? null : EventTypeList.Field,
            before.Filter == after.Filter ? null : FilterField,
            before.Transformation == after.Transformation ? null : TransformationField,
            Equals(_stored.Entries, changed.Entries) ? null : Field,
        ];
        return [.. fields.OfType<string>()];
    }

    private bool IsSkipped(string field) => _row.Skipped.Any(value => value.Field == field);
}

using System.Security.Cryptography;
using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The visible settings that a form started from. A replaced secret is not visible, and so goes undetected.</summary>
/// <param name="Hashes">A hash for each setting that had a value. The values themselves would not fit into a draft.</param>
public sealed record SettingsBaseline(IReadOnlyDictionary<string, string> Hashes)
{
    private const int HashBytes = 8;

    /// <summary>Stands in for a hash, and matches no value.</summary>
    private const string Changed = "changed";

    private const string CheckCredentials = "Check that your credentials are meant for the new URL.";
    private const string CheckTypes = "Check what each event type sends.";

    internal static SettingsBaseline From(SubscriptionView view) => new(
        List(view, SettingsChange.None)
            .Where(setting => setting.Value is not null)
            .ToDictionary(setting => setting.Key, setting => Hash(setting.Value)!, StringComparer.Ordinal));

    /// <summary>
    /// Lists the settings that have changed since, if <paramref name="change"/> would replace them or relies on them.
    /// </summary>
    internal List<SettingConflict> FindConflicts(SubscriptionView current, SettingsChange change) =>
    [
        .. List(current, SettingsRules.Trim(change))
            .Where(setting => setting.IsReplaced || setting.Advice is not null)
            .Where(setting => Hash(setting.Value) != Hashes.GetValueOrDefault(setting.Key))
            .Select(setting => new SettingConflict(setting.Label, setting.Shown ?? setting.Value, setting.IsReplaced)
            {
                Hash = Hash(setting.Value),
                Advice = setting.IsReplaced ? null : setting.Advice,
            }),
    ];

    /// <summary>
    /// Makes each changed setting count as changed even if it is changed back, because the form now shows its new value.
    /// </summary>
    internal SettingsBaseline MarkChanges(SubscriptionView current)
    {
        var currentHashes = From(current).Hashes;
        return new(Hashes.Keys.Union(currentHashes.Keys).ToDictionary(
            key => key,
            key => Hashes.GetValueOrDefault(key) == currentHashes.GetValueOrDefault(key) ? Hashes[key] : Changed,
            StringComparer.Ordinal));
    }

    private static List<Setting> List(SubscriptionView view, SettingsChange change)
    {
        var oauth = change.OAuth.Value;
        var setsAuthorization = change.Authorization.Value is not null;
        var removesOAuth = setsAuthorization || (change.OAuth.IsGiven && oauth is null);

        // These credentials go to the token URL. The certificate and the resulting token also go to the callback URL.
        var authenticatesClient = oauth?.ClientSecret.Value is not null || change.ClientCertificate.Value is not null;
        var setsHeader = change.Headers.Value?.Any(header => header.Value is not null) == true;
        // A custom header named Authorization would share the key of that setting. Saving rejects the name.
        var headerNames = (view.HeadersSet ?? []).Union(change.Headers.Value?.Names ?? [], StringComparer.OrdinalIgnoreCase)
            .Except(["Authorization"], StringComparer.OrdinalIgnoreCase);
        var trustedCa = view.TrustedCa is null ? null : string.Concat(view.TrustedCa.Select(ca => ca.Pem));
        return
        [
            Text("Name", view.Name, change.Name),
            Text("Customer ID", view.Customer, change.Customer),
            Text("Callback URL", view.CallbackUrl, change.CallbackUrl) with
            {
                Advice = setsAuthorization || setsHeader || authenticatesClient ? CheckCredentials : null,
            },
            Secret("Authorization header", view.AuthorizationSet, oauth is null ? change.Authorization : Removal<Secret>()),
            OAuthText("Token URL", view.OAuth?.TokenUrl, oauth?.TokenUrl) with
            {
                Advice = authenticatesClient ? CheckCredentials : null,
            },
            OAuthText("Client ID", view.OAuth?.ClientId, oauth?.ClientId),
            OAuthText("Scope", view.OAuth?.Scope, oauth?.Scope),
            OAuthText("Audience", view.OAuth?.Audience, oauth?.Audience),
            .. headerNames.Select(Header),
            Text("Client certificate", view.ClientCertificate?.Pem, change.ClientCertificate) with
            {
                Shown = view.ClientCertificate?.Subject,
            },
            Text("Trusted CA", trustedCa, change.TrustedCa) with
            {
                Shown = view.TrustedCa is null ? null : string.Join("; ", view.TrustedCa.Select(ca => ca.Subject)),
            },
            .. ListSelection(view.Selection, change),
            Text("Contact email", view.ContactEmail, change.ContactEmail),
            new(
                "Max concurrent requests", $"{view.MaxInFlight}",
                IsReplaced: change.MaxInFlight.IsGiven && change.MaxInFlight.Value != view.MaxInFlight),
        ];

        Setting OAuthText(string label, string? value, Optional<string>? edit) =>
            Text(label, value, removesOAuth ? Removal<string>() : edit.GetValueOrDefault());

        Setting Header(string name)
        {
            var isSet = view.HeadersSet?.Contains(name, StringComparer.OrdinalIgnoreCase) == true;
            var headers = change.Headers.Value ?? HeaderCollection.None;
            return Secret($"{name} header", isSet, new Optional<Secret>(headers.Contains(name), headers[name]));
        }
    }

    private static IEnumerable<Setting> ListSelection(TypeSelection stored, SettingsChange change)
    {
        var changed = stored.After(change);
        yield return Text("Event types", stored.List?.ToString(), change.EventTypes) with
        {
            Shown = stored.List is null ? null : string.Join(", ", stored.List),
            Advice = change.NamesSelection ? CheckTypes : null,
        };

        // A new type's expressions were chosen to match the others'.
        var advice = changed.Types.All(stored.Selects) ? null : CheckTypes;
        foreach (var type in (stored.Entries?.Keys ?? []).Union(changed.Entries?.Keys ?? []).Prepend(EventType.Lesson))
        {
            var (before, after) = (stored.For(type), changed.For(type));
            yield return Expression(
                type, TypeExpressions.TransformationField, "Transformation", before.Transformation, after.Transformation);
            yield return Expression(type, TypeExpressions.FilterField, "Filter", before.Filter, after.Filter) with
            {
                Shown = FilterForm.Parse(before.Filter, stored.LabelOf(type)).Summary,
            };
        }

        Setting Expression(string type, string field, string label, string? before, string? after)
        {
            var setting = new Setting(label, before, IsReplaced: before != after) { Advice = advice };
            return setting with
            {
                Label = type == EventType.Lesson && !changed.SelectsOthers ? label : ExpressionErrors.LabelFor(type, field),
                // A draft has no room for a hundred long names.
                Key = type == EventType.Lesson ? setting.Key : Hash(TypeExpressions.FieldOf(type, field))!,
            };
        }
    }

    private static Setting Text(string label, string? value, Optional<string> edit) =>
        new(label, value, IsReplaced: edit.IsGiven && (edit.Value ?? "") != (value ?? ""));

    private static Setting Secret(string label, bool isSet, Optional<Secret> edit) =>
        new(label, isSet ? "Set" : null, IsReplaced: edit.IsGiven && (isSet || edit.Value is not null));

    private static Optional<T> Removal<T>()
        where T : class => new(true, null);

    private static string? Hash(string? value) =>
        value is null ? null : Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(value)), 0, HashBytes);

    /// <summary>A setting's stored value, and what a change would do to it.</summary>
    private sealed record Setting(string Label, string? Value, bool IsReplaced)
    {
        /// <summary>Header names are not case-sensitive.</summary>
        public string Key { get; init; } = Label.ToUpperInvariant();

        /// <summary>A more readable form of the value.</summary>
        public string? Shown { get; init; }

        /// <summary>What to check if the value has changed; null unless the change relies on the value.</summary>
        public string? Advice { get; init; }
    }
}

/// <summary>A setting that has changed while a form was open.</summary>
/// <param name="Label">The setting's label in the form.</param>
/// <param name="Value">The current value; null if the setting was removed.</param>
/// <param name="IsReplaced">Whether the save would replace the value. Otherwise the save relies on it.</param>
public sealed record SettingConflict(string Label, string? Value, bool IsReplaced)
{
    /// <summary>Tells apart values that are shown alike, such as two certificates with one subject.</summary>
    internal string? Hash { get; init; }

    /// <summary>What to check before saving; null if the value would be replaced.</summary>
    internal string? Advice { get; init; }
}

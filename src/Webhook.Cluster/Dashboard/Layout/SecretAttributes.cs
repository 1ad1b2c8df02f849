namespace Webhook.Cluster.Dashboard.Layout;

/// <summary>Keeps a customer's secret out of password managers, form history and spell checkers.</summary>
/// <remarks>
/// Use a text input, and hide its value with the CSS class <c>masked</c>. Firefox offers the operator's saved API key in every
/// password input, whatever its attributes say.
/// </remarks>
internal static class SecretAttributes
{
    public static IReadOnlyDictionary<string, object> All { get; } = new Dictionary<string, object>
    {
        ["autocomplete"] = "off",
        ["autocapitalize"] = "none",
        ["autocorrect"] = "off",
        ["spellcheck"] = "false",
        ["data-secret"] = "true", // paste.js
        ["data-1p-ignore"] = "true", // 1Password
        ["data-bwignore"] = "true", // Bitwarden
        ["data-form-type"] = "other", // Dashlane
        ["data-lpignore"] = "true", // LastPass
        ["data-protonpass-ignore"] = "true",
    };
}

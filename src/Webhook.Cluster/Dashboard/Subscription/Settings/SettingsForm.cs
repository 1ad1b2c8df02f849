using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The model of the settings dialog. Converts its input into a <see cref="SettingsChange"/>.</summary>
internal sealed class SettingsForm(SubscriptionView view)
{
    public const string NameHelp = "Optional. Shown instead of the ID in pages and emails, such as “HR system”.";

    public const string CustomerHelp =
        "Optional. Groups a customer's subscriptions, and lets the customer pause them. A change revokes portal links.";

    /// <summary>The settings against which a field counts as edited.</summary>
    public SubscriptionView Stored { get; private set; } = view;

    public string Name { get; set; } = view.Name ?? "";

    public string Customer { get; set; } = view.Customer ?? "";

    public string CallbackUrl { get; set; } = view.CallbackUrl;

    public SecretInput Authorization { get; private set; } = new("Authorization", view.AuthorizationSet);

    public OAuthForm OAuth { get; private set; } = new(view.OAuth);

    public List<SecretInput> Headers { get; } = [.. (view.HeadersSet ?? []).Select(name => new SecretInput(name, isSet: true))];

    public bool CanAddHeader => Headers.Count(header => !header.IsRemoved) < SettingsRules.MaxHeaders;

    /// <summary>Uploads are not part of the draft: they exceed its size limit, and are quickly repeated.</summary>
    public CertificateInput ClientCertificate { get; } = new(isClient: true);

    public CertificateInput TrustedCa { get; } = new(isClient: false);

    /// <summary>Has the transformation of each selected type.</summary>
    public SelectionForm Selection { get; } = new(view.Selection);

    public string ContactEmail { get; set; } = view.ContactEmail ?? "";

    public string MaxInFlight { get; set; } = $"{view.MaxInFlight}";

    private int? ParsedMaxInFlight => int.TryParse(MaxInFlight, out var number) ? number : null;

    /// <summary>An operator's choice. Never part of a draft, so that it is not restored with another URL.</summary>
    public bool KeepCredentials { get; set; }

    /// <summary>Names the stored credentials that a new host would get; null if there are none.</summary>
    public CommandRejected? HostChange => HostChangeRules.Check(Stored, Edits);

    /// <summary>A change that contains only the edited fields.</summary>
    public SettingsChange Change =>
        Selection.Edits.ApplyTo(Edits with { KeepCredentials = KeepCredentials && HostChange is not null }, Stored.Selection);

    private SettingsChange Edits => SettingsChange.None with
    {
        Name = IfEdited(Name, Stored.Name),
        Customer = IfEdited(Customer, Stored.Customer),
        CallbackUrl = IfEdited(CallbackUrl, Stored.CallbackUrl),
        // OAuth and a static Authorization header are mutually exclusive.
        Authorization = OAuth.IsUsed ? default : Authorization.Change,
        OAuth = OAuth.Change,
        ClientCertificate = ClientCertificate.Certificates,
        ClientKey = ClientCertificate.Key,
        TrustedCa = TrustedCa.Certificates,
        Headers = SecretInput.ToHeaders(Headers),
        ContactEmail = IfEdited(ContactEmail, Stored.ContactEmail),
        MaxInFlight = ParsedMaxInFlight == Stored.MaxInFlight ? default : new Optional<int?>(true, ParsedMaxInFlight),
    };

    /// <summary>A warning about a likely mistake in the URL, or null.</summary>
    public string? UrlWarning => SettingsWarnings.ForUrl(InvisibleCharacters.Trim(CallbackUrl));

    /// <summary>The validation error that prevents saving, or null.</summary>
    public CommandRejected? Problem =>
        Invalid("authorization", OAuth.IsUsed ? null : Authorization.Problem)
        ?? Invalid("oauth.client_secret", OAuth.IsUsed ? FindClientSecretProblem() : null)
        ?? Invalid("headers", FindHeaderProblem())
        ?? Invalid("client_certificate", ClientCertificate.Problem)
        ?? Invalid("trusted_ca", TrustedCa.Problem)
        ?? Invalid("max_in_flight", ParsedMaxInFlight is null ? "Enter a whole number." : null)
        ?? Invalid("customer", RemovesCustomer ? "Enter a customer ID. The customer can be changed, but not removed." : null);

    private bool RemovesCustomer => Stored.Customer is not null && InvisibleCharacters.Trim(Customer).Length == 0;

    /// <summary>The current input as a draft.</summary>
    public SettingsDraft Draft =>
        new(
            IfEdited(CallbackUrl, Stored.CallbackUrl).Value,
            Authorization.Draft,
            [.. Headers.Select(header => header.Draft)],
            Selection.Draft.Transformations.GetValueOrDefault(EventType.Lesson),
            IfEdited(ContactEmail, Stored.ContactEmail).Value,
            ParsedMaxInFlight == Stored.MaxInFlight ? null : MaxInFlight)
        {
            Name = IfEdited(Name, Stored.Name).Value,
            Customer = IfEdited(Customer, Stored.Customer).Value,
            OAuth = OAuth.Change.IsGiven || OAuth.ClientSecret.IsUndecided ? OAuth.Draft : null,
            OtherTransformations = Selection.Draft.Transformations.Where(edit => edit.Key != EventType.Lesson).ToDictionary(),
            EditsClientCertificate = ClientCertificate.IsEdited,
            EditsTrustedCa = TrustedCa.IsEdited,
        };

    /// <summary>Tries the passwords that the user has entered without choosing Unlock.</summary>
    public void UnlockUploads()
    {
        if (ClientCertificate.NeedsPassword)
        {
            ClientCertificate.Read(hasStoredKey: Stored.ClientCertificate is not null);
        }

        if (TrustedCa.NeedsPassword)
        {
            TrustedCa.Read(hasStoredKey: false);
        }
    }

    public void Restore(SettingsDraft draft)
    {
        Name = draft.Name ?? Name;
        Customer = draft.Customer ?? Customer;
        CallbackUrl = draft.CallbackUrl ?? CallbackUrl;
        Authorization = SecretInput.From(draft.Authorization);
        RestoreTransformations(draft);
        ContactEmail = draft.ContactEmail ?? ContactEmail;
        MaxInFlight = draft.MaxInFlight ?? MaxInFlight;
        OAuth = draft.OAuth is null ? OAuth : new OAuthForm(Stored.OAuth, draft.OAuth);
        Headers.Clear();
        Headers.AddRange(draft.Headers.Select(SecretInput.From));
        ClientCertificate.IsOmitted = draft.EditsClientCertificate;
        TrustedCa.IsOmitted = draft.EditsTrustedCa;

        // A draft misses whatever was typed after the connection dropped, which may have been the new URL's secret.
        if (draft.CallbackUrl is not null || OAuth.Change.Value is { TokenUrl.IsGiven: true })
        {
            foreach (var secret in Headers.Append(Authorization).Append(OAuth.ClientSecret).Where(secret => secret.IsSet))
            {
                secret.IsOmitted = true;
            }
        }
    }

    /// <summary>Shows the current value of each field that the user has not edited, and keeps all input.</summary>
    public void Rebase(SubscriptionView current)
    {
        Name = Merge(Name, Stored.Name, current.Name);
        Customer = Merge(Customer, Stored.Customer, current.Customer);
        CallbackUrl = Merge(CallbackUrl, Stored.CallbackUrl, current.CallbackUrl);
        Selection.Rebase(current.Selection);
        ContactEmail = Merge(ContactEmail, Stored.ContactEmail, current.ContactEmail);
        MaxInFlight = Merge(MaxInFlight, $"{Stored.MaxInFlight}", $"{current.MaxInFlight}");
        RebaseCredentials(current);
        RebaseHeaders(current.HeadersSet ?? []);
        Stored = current;
    }

    internal static string Merge(string typed, string? stored, string? current) =>
        IfEdited(typed, stored).IsGiven ? typed : current ?? "";

    internal static Optional<string> IfEdited(string typed, string? stored) =>
        InvisibleCharacters.Trim(typed) == (stored ?? "") ? default(Optional<string>) : typed;

    private static CommandRejected? Invalid(string field, string? problem) =>
        problem is null ? null : new CommandRejected(CommandError.Invalid, field, problem);

    private void RestoreTransformations(SettingsDraft draft)
    {
        var transformations = draft.OtherTransformations?.ToDictionary() ?? [];
        if (draft.Transformation is { } lessons)
        {
            transformations[EventType.Lesson] = lessons;
        }

        Selection.Restore(new SelectionDraft { Transformations = transformations });
    }

    private void RebaseCredentials(SubscriptionView current)
    {
        var isEdited = Change.Authorization.IsGiven || OAuth.Change.IsGiven;
        OAuth = isEdited ? new OAuthForm(current.OAuth, OAuth.Draft) { ClientSecret = OAuth.ClientSecret } : new(current.OAuth);
        OAuth.ClientSecret.SetStored(current.OAuth is not null);
        Authorization.SetStored(current.AuthorizationSet);
    }

    private void RebaseHeaders(IReadOnlyList<string> names)
    {
        var unlisted = names.ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var header in Headers.ToList())
        {
            var isStored = unlisted.Remove(header.Name.Trim());
            if (header.IsSet && !isStored && header.Change.Value is null)
            {
                Headers.Remove(header);
            }

            header.SetStored(isStored);
        }

        Headers.AddRange(names.Where(unlisted.Contains).Select(name => new SecretInput(name, isSet: true)));
    }

    private string? FindClientSecretProblem() =>
        OAuth.ClientSecret is { IsSet: false, Change.IsGiven: false } ? "Enter the client secret." : OAuth.ClientSecret.Problem;

    private string? FindHeaderProblem()
    {
        if (Headers.Find(header => !header.IsSet && string.IsNullOrWhiteSpace(header.Name) == header.Change.IsGiven) is { } half)
        {
            return half.Change.IsGiven
                ? "Enter a name for the new header, such as X-Api-Key."
                : $"Enter a value for {half.Name.Trim()}, or remove the header.";
        }

        if (Headers.Find(header => header.IsUndecided) is { } omitted)
        {
            return $"{omitted.Name}: {omitted.Problem}";
        }

        var twice = Headers.Where(header => !header.IsRemoved)
            .GroupBy(header => header.Name.Trim(), StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(same => same.Key.Length > 0 && same.Count() > 1);
        return twice is null ? null : $"{twice.Key} is listed twice. Remove the duplicate.";
    }
}

using System.Security.Cryptography;
using System.Text.Json;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Creates subscriptions and updates their settings, with a warning if the settings are unlikely to work.</summary>
public sealed class SettingsWriter(
    SubscriptionClient client, SecretVault secrets, EgressPolicy guard, DeliveryPolicy policy, TimeProvider clock)
{
    private const int SecretBytes = 32;

    /// <summary>Returns what <see cref="StoreAsync"/> would reject in any state of the subscription, or null.</summary>
    public CommandRejected? Validate(string id, SettingsChange change) =>
        Prepare(id, change) is var prepared && prepared.IsRejected ? prepared.Rejection : Check(prepared.Value);

    /// <summary>
    /// Like <see cref="Validate"/>, but returns the warning that <see cref="StoreAsync"/> would return, and lists undecryptable
    /// secrets instead of rejecting them.
    /// </summary>
    public async Task<Result<SettingsDryRun>> DryRunAsync(string id, SettingsChange given, CancellationToken cancellation)
    {
        var imported = secrets.ImportAll(id, given);
        if (imported.IsRejected)
        {
            return imported.Rejection;
        }

        var change = SettingsRules.Trim(imported.Value.Change);
        if (Check(change) is { } rejection)
        {
            return rejection;
        }

        var reply = await client.AskAsync(new GetSubscription(id), cancellation);
        if (reply.Rejection is { Reason: not CommandError.NotFound } unavailable)
        {
            return unavailable;
        }

        var current = reply.Value is { Phase: not Phase.Cancelled } active ? active : null;
        var tokenUrl = change.OAuth.IsGiven ? change.OAuth.Value?.TokenUrl.Or(current?.OAuth?.TokenUrl)
            : change.Authorization.Value is null ? current?.OAuth?.TokenUrl
            : null;
        var (warning, kind) = GetWarning(change, change.CallbackUrl.Or(current?.CallbackUrl), tokenUrl);
        return new SettingsDryRun(warning, imported.Value.Undecryptable) { ErrorKind = kind };
    }

    public async Task<Result<SubscriptionStored>> StoreAsync(PutSubscription command, CancellationToken cancellation)
    {
        var prepared = SettingsRules.CheckId(command.SubscriptionId) ?? Prepare(command.SubscriptionId, command.Change);
        if (prepared.IsRejected)
        {
            return prepared.Rejection;
        }

        var change = prepared.Value;
        var (encrypted, rejection) = secrets.Encrypt(change);
        rejection ??= CheckTransformation(change.Transformation.Value);
        var reply = rejection ?? await client.AskAsync(command with { Change = encrypted }, cancellation);
        if (reply.Value is not { } stored)
        {
            return reply;
        }

        var (warning, kind) = GetWarning(change, stored.View.CallbackUrl, stored.View.OAuth?.TokenUrl);
        return stored with { View = stored.View with { Warning = warning, ErrorKind = kind } };
    }

    /// <summary>Generates or rotates the signing secret. The previous secret keeps signing for a grace period.</summary>
    public async Task<Result<SigningSecretCreated>> CreateSecretAsync(string id, CancellationToken cancellation)
    {
        var reply = await client.AskAsync(new GetSubscription(id), cancellation);
        if (reply.Value is not { Phase: not Phase.Cancelled })
        {
            return reply.Rejection
                ?? new CommandRejected(CommandError.Conflict, null, "The subscription is cancelled. Reactivate it first.");
        }

        var secret = $"whsec_{Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes))}";
        var change = SettingsChange.None with { SigningSecret = new Secret(secret) };
        return (await StoreAsync(new PutSubscription(id, change, Discard: null), cancellation))
            .Map(stored => new SigningSecretCreated(secret, stored.View.PreviousSecretUntil));
    }

    /// <summary>Decrypts an export's secrets, and trims all values.</summary>
    private Result<SettingsChange> Prepare(string id, SettingsChange change)
    {
        var imported = secrets.ImportAll(id, change);
        return imported.Value?.Undecryptable is [_, ..] fields
            ? new CommandRejected(
                CommandError.Invalid, ExportedSecrets.Field,
                $"Cannot decrypt {string.Join(", ", fields)}. The encryption key is missing, or the value is damaged or belongs "
                    + "to another subscription or field. Enter the secret again.")
            : imported.Map(value => SettingsRules.Trim(value.Change));
    }

    private CommandRejected? Check(SettingsChange change) =>
        SettingsRules.Check(change, policy.AllowHttp, isNew: false) ?? CheckTransformation(change.Transformation.Value);

    /// <summary>Takes the URLs that apply after the change, because a blocked URL is reported even if it is unchanged.</summary>
    private (string? Warning, ErrorKind Kind) GetWarning(SettingsChange change, string? callbackUrl, string? tokenUrl)
    {
        var kind = ErrorKind.Other;
        string?[] warnings =
        [
            callbackUrl is null ? null : guard.CheckUrl(new Uri(callbackUrl), out kind),
            !string.IsNullOrEmpty(tokenUrl) && guard.CheckUrl(new Uri(tokenUrl), out _) is { } reason
                ? $"The OAuth token URL cannot be used. {reason}"
                : null,
            SettingsWarnings.For(change, clock.GetUtcNow()),
            GetTransformationWarning(change.Transformation.Value),
        ];
        return (string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } warning ? warning : null, kind);
    }

    /// <summary>
    /// Returns a warning if the transformation fails or yields nulls for an event with only the required fields. Most real
    /// events lack some of the sample's fields.
    /// </summary>
    private static string? GetTransformationWarning(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression))
        {
            return null;
        }

        var transformed = PayloadTransformer.Transform(expression, SampleLesson.Shortest);
        if (transformed.PreviewError is { } error)
        {
            return $"The transformation fails for events that have only the required fields, so they will be parked. {error}";
        }

        using var body = JsonDocument.Parse(transformed.Body);
        return FindNulls(body.RootElement).Distinct(StringComparer.Ordinal).ToList() is { Count: > 0 } names
            ? $"For events that have only the required fields, the transformation sends null as {string.Join(", ", names)}. If "
                + "the endpoint does not accept null, add a default, such as score_percent || `0`."
            : null;
    }

    /// <summary>Returns the names of properties that are null or contain a null array item.</summary>
    private static IEnumerable<string> FindNulls(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Null => [name],
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property => FindNulls(property.Value, property.Name)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => FindNulls(item, name.Length == 0 ? "an item" : name)),
        _ => [],
    };

    /// <summary>Rejects a transformation that fails on the sample, since it would probably park every event.</summary>
    private static CommandRejected? CheckTransformation(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckTransformation(expression) is not null)
        {
            // An expression that is too long is rejected later, by settings validation.
            return null;
        }

        return PayloadTransformer.Transform(expression, SampleLesson.Payload) is { PreviewError: { } error } failed
            ? new CommandRejected(
                CommandError.Invalid, "transformation",
                failed.Position is { } position
                    ? $"Character {position}: {error}"
                    : $"The transformation fails on the sample event. {error}")
            : null;
    }
}

/// <summary>What saving valid settings would report.</summary>
/// <param name="Warning">Why the settings are unlikely to work; null if they look correct.</param>
/// <param name="UndecryptableSecrets">The entries of <c>encrypted_secrets</c> that a <c>PUT</c> would reject.</param>
public sealed record SettingsDryRun(string? Warning, IReadOnlyList<string> UndecryptableSecrets)
{
    /// <summary>The category of the problem in <see cref="Warning"/>.</summary>
    public ErrorKind ErrorKind { get; init; }
}

/// <summary>A newly generated signing secret.</summary>
/// <param name="Secret">The secret to configure on the endpoint. It is shown only once.</param>
/// <param name="PreviousSecretUntil">When the previous secret stops signing (UTC), or null if there was none.</param>
public sealed record SigningSecretCreated(string Secret, DateTimeOffset? PreviousSecretUntil)
{
    /// <summary>Keeps the secret out of logs.</summary>
    public override string ToString() => nameof(SigningSecretCreated);
}

using System.Security.Cryptography;
using System.Text.Json;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Creates subscriptions and changes their settings, for HTTP and the dashboard alike.</summary>
/// <param name="client">Knows the subscriptions.</param>
/// <param name="secrets">Encrypts secrets.</param>
/// <param name="guard">Foresees which URLs are not reached.</param>
/// <param name="clock">Says whether a secret has ended.</param>
/// <param name="contactGiven">Is called after a change that names a contact.</param>
public sealed class SettingsWriter(
    SubscriptionClient client, SecretVault secrets, EgressPolicy guard, TimeProvider clock,
    Func<SubscriptionView, CancellationToken, Task> contactGiven)
{
    private const int SecretBytes = 32;

    /// <summary>
    /// Makes the change that <paramref name="given"/> asks for; with <paramref name="onlyNew"/> it creates a subscription and
    /// changes none.
    /// </summary>
    /// <returns>A <see cref="SubscriptionStored"/>, whose view warns of what was taken and will hardly work, or a
    /// <see cref="CommandRejected"/>.</returns>
    public async Task<object> PutAsync(
        string id, SettingsChange given, bool? discard, bool onlyNew, CancellationToken cancellation)
    {
        var change = SettingsRules.Trim(given);
        var (hidden, fault) = secrets.Seal(change);
        fault ??= CheckTransformation(change.Transformation.Value);
        var answer = fault
            ?? await client.AskAsync(
                onlyNew ? new CreateSubscription(id, hidden, discard) : new PutSubscription(id, hidden, discard), cancellation);
        if (answer is not SubscriptionStored stored)
        {
            return answer;
        }

        if (change.ContactEmail.IsGiven)
        {
            await contactGiven(stored.View, cancellation);
        }

        string?[] warnings =
        [
            guard.Foresees(new Uri(stored.View.CallbackUrl), out var kind),
            stored.View.OAuth is { } oauth && guard.Foresees(new Uri(oauth.TokenUrl), out _) is { } reason
                ? $"No token can be fetched. {reason}"
                : null,
            SettingsWarnings.Of(change, clock.GetUtcNow()),
            WarningOf(change.Transformation.Value),
        ];
        return stored with
        {
            View = stored.View with
            {
                Warning = string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } warning ? warning : null,
                ErrorKind = kind,
            },
        };
    }

    /// <summary>Makes a signing secret; the one before it signs too for a while.</summary>
    /// <returns>A <see cref="SigningSecretCreated"/>, the only place where it can be read, or a
    /// <see cref="CommandRejected"/>.</returns>
    public async Task<object> CreateSecretAsync(string id, CancellationToken cancellation)
    {
        var answer = await client.AskAsync(new GetSubscription(id), cancellation);
        if (answer is not SubscriptionView { Phase: not Phase.Cancelled })
        {
            return answer is CommandRejected
                ? answer
                : new CommandRejected(
                    CommandFault.Conflict, null, "The subscription is cancelled, so nothing is signed; create it again first.");
        }

        var secret = $"whsec_{Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes))}";
        answer = await PutAsync(
            id,
            SettingsChange.None with
            {
                SigningSecret = new Secret(secret),
            },
            discard: null,
            onlyNew: false,
            cancellation);
        return answer is SubscriptionStored stored ? new SigningSecretCreated(secret, stored.View.PreviousSecretUntil) : answer;
    }

    /// <summary>What becomes of an event that lacks what the sample has, as most do; null when all is well.</summary>
    private static string? WarningOf(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression))
        {
            return null;
        }

        var transformed = PayloadTransformer.Transform(expression, SampleLesson.Shortest);
        if (transformed.Error is { } error)
        {
            return $"The transformation fails for events that have only the required fields, so these will be parked. {error}";
        }

        using var body = JsonDocument.Parse(transformed.Body);
        return NullsIn(body.RootElement).Distinct(StringComparer.Ordinal).ToList() is { Count: > 0 } names
            ? $"For events that have only the required fields, the transformation sends null as {string.Join(", ", names)}. Give "
                + "another value if the endpoint does not take that, as in score_percent || `0`."
            : null;
    }

    /// <summary>Names of the properties that are null, or have such an item.</summary>
    private static IEnumerable<string> NullsIn(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Null => [name],
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property => NullsIn(property.Value, property.Name)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => NullsIn(item, name.Length == 0 ? "an item" : name)),
        _ => [],
    };

    /// <summary>One that fails on the sample would most likely fail on every event, and park them all.</summary>
    private static CommandRejected? CheckTransformation(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckTransformation(expression) is not null)
        {
            // What is too long is refused with the other settings.
            return null;
        }

        return PayloadTransformer.Transform(expression, SampleLesson.Payload) is { Error: { } error } failed
            ? new CommandRejected(
                CommandFault.Invalid, "transformation",
                failed.Position is { } position ? $"Character {position}: {error}" : $"It fails on the sample event. {error}")
            : null;
    }
}

/// <summary>A signing secret that was just made.</summary>
/// <param name="Secret">The secret, to be handed to the endpoint; it is never shown again.</param>
/// <param name="PreviousSecretUntil">Until when the secret before it signs too, UTC; null when there was none.</param>
public sealed record SigningSecretCreated(string Secret, DateTimeOffset? PreviousSecretUntil)
{
    /// <summary>Keeps it out of what is printed.</summary>
    public override string ToString() => nameof(SigningSecretCreated);
}

using System.Security.Cryptography;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Converts between a subscription's secrets and an export's <c>encrypted_secrets</c>. The field names are part of the Data
/// Protection purpose, so they must never change.
/// </summary>
internal static class ExportedSecrets
{
    public const string Field = "encrypted_secrets";

    private const string Authorization = "authorization";
    private const string SigningSecret = "secret";
    private const string PreviousSecret = "previous_secret";
    private const string ClientSecret = "oauth.client_secret";
    private const string ClientKey = "client_key";
    private const string HeaderPrefix = "headers.";

    /// <summary>Encrypts the secrets that are in use. The value is null if a stored secret cannot be decrypted.</summary>
    public static Dictionary<string, string?> ExportAll(
        this SecretVault vault, string id, SubscriptionSettings settings, DateTimeOffset now)
    {
        (string Field, Secret? Value)[] secrets =
        [
            (Authorization, settings.Authorization),
            (SigningSecret, settings.SigningSecret),
            (PreviousSecret, settings.SecretsAt(now) is [_, var previous] ? previous : null),
            (ClientSecret, settings.OAuth?.ClientSecret),
            (ClientKey, settings.Tls?.ClientKey),
            .. from header in settings.Headers ?? HeaderCollection.None select (HeaderPrefix + header.Key, header.Value),
        ];
        var exported = secrets.Where(secret => secret.Value is not null)
            .ToDictionary(secret => secret.Field, secret => OrNull(() => vault.Export(secret.Value!, id, secret.Field)));
        if (exported.GetValueOrDefault(PreviousSecret) is null)
        {
            // Deliveries skip an unreadable previous secret too.
            exported.Remove(PreviousSecret);
        }

        return exported;
    }

    /// <summary>Moves the change's encrypted secrets to their fields as plaintext, except for those that it names.</summary>
    public static Result<ImportedSecrets> ImportAll(this SecretVault vault, string id, SettingsChange change)
    {
        var (imported, undecryptable) = (change with { EncryptedSecrets = null }, new List<string>());
        foreach (var (field, text) in change.EncryptedSecrets ?? Enumerable.Empty<KeyValuePair<string, string?>>())
        {
            var secret = text is null ? null : vault.TryImport(id, field, text);
            if (secret is null)
            {
                undecryptable.Add(field);
            }
            else if (With(imported, field, secret) is { } next)
            {
                imported = next;
            }
            else
            {
                return new CommandRejected(
                    CommandError.Invalid, Field, $"The request also sets or removes {field}. Remove one of the two values.");
            }
        }

        return new ImportedSecrets(imported, undecryptable);
    }

    public static Secret? TryImport(this SecretVault vault, string id, string field, string encrypted) =>
        field.Length == 0 ? null : OrNull(() => vault.Import(encrypted, id, field));

    /// <summary>Returns null if the change already has a value for the field.</summary>
    private static SettingsChange? With(SettingsChange change, string field, Secret secret) => field switch
    {
        Authorization when !change.Authorization.IsGiven => change with { Authorization = secret },
        SigningSecret when !change.SigningSecret.IsGiven => change with { SigningSecret = secret },
        ClientKey when !change.ClientKey.IsGiven => change with { ClientKey = secret },
        PreviousSecret => change with { PreviousSecret = secret },
        ClientSecret when (change.OAuth.IsGiven ? change.OAuth.Value : OAuthChange.None) is { ClientSecret.IsGiven: false } oauth
            => change with { OAuth = oauth with { ClientSecret = secret } },
        _ when field.StartsWith(HeaderPrefix, StringComparison.Ordinal)
            && (change.Headers.IsGiven ? change.Headers.Value : HeaderCollection.None) is { } headers
            && !headers.Contains(field[HeaderPrefix.Length..])
            => change with { Headers = headers.With(field[HeaderPrefix.Length..], secret) },
        _ => null,
    };

    private static T? OrNull<T>(Func<T> convert)
        where T : class
    {
        try
        {
            return convert();
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}

/// <summary>A change with an export's secrets in their fields, and the fields whose secrets could not be decrypted.</summary>
internal sealed record ImportedSecrets(SettingsChange Change, IReadOnlyList<string> Undecryptable);

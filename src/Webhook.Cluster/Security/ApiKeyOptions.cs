namespace Webhook.Cluster.Security;

/// <summary>The permissions of an API key.</summary>
public enum ApiRole
{
    /// <summary>Can only send events, and read and write outboxes' checkpoints.</summary>
    Sender,

    /// <summary>Can read status, attempts and metrics, but not learners' data.</summary>
    Reader,

    /// <summary>Can read everything, but change nothing.</summary>
    Support,

    /// <summary>Can read everything, and also test, check, retry now and replay.</summary>
    Helpdesk,

    /// <summary>Has full access.</summary>
    Operator,

    /// <summary>For the platform's web servers: can manage the subscriptions that have a customer, as a customer would.</summary>
    Application,
}

/// <summary>An entry of <c>Webhook:ApiKeys</c>.</summary>
public sealed class ApiKeyOptions
{
    /// <summary>Identifies the key in logs and in the audit log.</summary>
    public string Name { get; set; } = "";

    /// <summary>The key in plaintext.</summary>
    public string? Key { get; set; }

    /// <summary>The key's SHA-256 hash as 64 hexadecimal digits; an alternative to <see cref="Key"/>.</summary>
    public string? KeyHash { get; set; }

    /// <summary>The key's role. Required.</summary>
    public ApiRole? Role { get; set; }
}

/// <summary>Validates API key settings. Messages never include any part of a key.</summary>
internal static class ApiKeyRules
{
    private const int MinKeyLength = 16;

    public static IEnumerable<string> Validate(ApiKeyOptions[] keys)
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < keys.Length; i++)
        {
            var path = $"Webhook:ApiKeys:{i}";
            foreach (var error in Validate(path, keys[i]))
            {
                yield return error;
            }

            if (!string.IsNullOrWhiteSpace(keys[i].Name) && !names.Add(keys[i].Name))
            {
                yield return $"{path}:Name is already used by another key. Give each key a unique name.";
            }
        }

        foreach (var (description, _) in FindDuplicates(keys).Where(duplicate => duplicate.RolesDiffer))
        {
            yield return $"{description}, but their roles differ. Give each key its own value.";
        }
    }

    public static IEnumerable<string> WarningsFor(ApiKeyOptions[] keys) =>
        FindDuplicates(keys).Where(duplicate => !duplicate.RolesDiffer).Select(duplicate =>
            $"{duplicate.Description}, so the audit log cannot tell them apart, and removing one does not revoke access. Give "
                + "each key its own value.");

    /// <summary>Compares hashes, since one entry may have the key and another its hash. Skips invalid entries.</summary>
    private static IEnumerable<(string Description, bool RolesDiffer)> FindDuplicates(ApiKeyOptions[] keys) =>
        from entry in keys.Select((key, index) => (Path: $"Webhook:ApiKeys:{index}", Key: key))
        where !Validate(entry.Path, entry.Key).Any()
        group entry by Convert.ToHexString(ApiKeyRing.ComputeHash(entry.Key)) into same
        let first = same.First()
        from other in same.Skip(1)
        select (
            $"{other.Path} ({other.Key.Name}) has the same key as {first.Path} ({first.Key.Name})",
            other.Key.Role != first.Key.Role);

    private static IEnumerable<string> Validate(string path, ApiKeyOptions key)
    {
        if (string.IsNullOrWhiteSpace(key.Name) || key.Name.Length > 64 || key.Name.Any(char.IsControl))
        {
            yield return $"{path}:Name is missing or invalid. Use 1 to 64 characters; the name identifies the key in logs.";
        }

        if (key.Role is null)
        {
            yield return $"{path}:Role is missing. Use sender, reader, support, helpdesk, application or operator.";
        }

        switch (string.IsNullOrEmpty(key.Key), string.IsNullOrEmpty(key.KeyHash))
        {
            case (true, true):
                yield return $"{path}:Key is missing. Set it, or set {path}:KeyHash to the key's SHA-256 hash.";
                break;
            case (false, false):
                yield return $"{path}:KeyHash cannot be combined with Key. Remove one of them.";
                break;
            case (false, true) when key.Key!.Length < MinKeyLength || key.Key.Any(c => c is <= ' ' or > '~'):
                yield return $"{path}:Key is invalid. Use at least {MinKeyLength} printable ASCII characters without spaces.";
                break;
            case (true, false) when key.KeyHash!.Length != 64 || !key.KeyHash.All(char.IsAsciiHexDigit):
                yield return $"{path}:KeyHash is not a SHA-256 hash. Expected 64 hexadecimal digits.";
                break;
            default:
                break;
        }
    }
}

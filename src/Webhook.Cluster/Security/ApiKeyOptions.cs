namespace Webhook.Cluster.Security;

/// <summary>What a key allows.</summary>
public enum ApiRole
{
    /// <summary>Handing over events, nothing else.</summary>
    Sender,

    /// <summary>Seeing states, attempts and metrics, but no learners' data.</summary>
    Reader,

    /// <summary>Seeing everything, and changing nothing.</summary>
    Support,

    /// <summary>Everything.</summary>
    Operator,
}

/// <summary>One of <c>Webhook:ApiKeys</c>.</summary>
public sealed class ApiKeyOptions
{
    /// <summary>The key's name in the log.</summary>
    public string Name { get; set; } = "";

    /// <summary>The key itself.</summary>
    public string? Key { get; set; }

    /// <summary>Instead of the key, the 64 hexadecimal digits of its SHA-256.</summary>
    public string? KeyHash { get; set; }

    /// <summary>What it allows; must be given.</summary>
    public ApiRole? Role { get; set; }
}

/// <summary>The rules for API keys. No sentence repeats a key, not even a part of it.</summary>
internal static class ApiKeyRules
{
    private const int LeastLength = 16;

    public static IEnumerable<string> FaultsOf(ApiKeyOptions[] keys)
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < keys.Length; i++)
        {
            var path = $"Webhook:ApiKeys:{i}";
            foreach (var fault in FaultsOf(path, keys[i]))
            {
                yield return fault;
            }

            if (!string.IsNullOrWhiteSpace(keys[i].Name) && !names.Add(keys[i].Name))
            {
                yield return $"{path}:Name is taken by an earlier key; give each key a name of its own.";
            }
        }

        foreach (var (description, _) in FindDuplicates(keys).Where(duplicate => duplicate.RolesDiffer))
        {
            yield return $"{description}, but their roles differ; give each key its own value.";
        }
    }

    public static IEnumerable<string> WarningsFor(ApiKeyOptions[] keys) =>
        FindDuplicates(keys).Where(duplicate => !duplicate.RolesDiffer).Select(duplicate =>
            $"{duplicate.Description}, so the audit log cannot tell them apart, and removing one does not revoke access; give "
                + "each key its own value.");

    /// <summary>Compares hashes, since one entry may have the key and another its hash. Skips invalid entries.</summary>
    private static IEnumerable<(string Description, bool RolesDiffer)> FindDuplicates(ApiKeyOptions[] keys) =>
        from entry in keys.Select((key, index) => (Path: $"Webhook:ApiKeys:{index}", Key: key))
        where !FaultsOf(entry.Path, entry.Key).Any()
        group entry by Convert.ToHexString(ApiKeyRing.HashOf(entry.Key)) into same
        let first = same.First()
        from other in same.Skip(1)
        select (
            $"{other.Path} ({other.Key.Name}) has the same key as {first.Path} ({first.Key.Name})",
            other.Key.Role != first.Key.Role);

    private static IEnumerable<string> FaultsOf(string path, ApiKeyOptions key)
    {
        if (string.IsNullOrWhiteSpace(key.Name) || key.Name.Length > 64 || key.Name.Any(char.IsControl))
        {
            yield return $"{path}:Name is missing or unusable; write 1 to 64 characters, as they shall stand in the log.";
        }

        if (key.Role is null)
        {
            yield return $"{path}:Role is missing; write sender, reader, support or operator.";
        }

        switch (string.IsNullOrEmpty(key.Key), string.IsNullOrEmpty(key.KeyHash))
        {
            case (true, true):
                yield return $"{path}:Key is missing; write it, or its SHA-256 as {path}:KeyHash.";
                break;
            case (false, false):
                yield return $"{path}:KeyHash stands beside Key; keep one of the two.";
                break;
            case (false, true) when key.Key!.Length < LeastLength || key.Key.Any(c => c is <= ' ' or > '~'):
                yield return $"{path}:Key is unusable; write at least {LeastLength} printable ASCII characters without spaces.";
                break;
            case (true, false) when key.KeyHash!.Length != 64 || !key.KeyHash.All(char.IsAsciiHexDigit):
                yield return $"{path}:KeyHash is not a SHA-256; write its 64 hexadecimal digits.";
                break;
            default:
                break;
        }
    }
}

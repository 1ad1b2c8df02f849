using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>The plaintext that a POST sends, with the redactor for exactly those secrets. Concurrent POSTs share it.</summary>
/// <param name="stored">The settings with their ciphertexts.</param>
/// <param name="plaintext">The decrypted settings.</param>
internal sealed class DecryptedSettings(SubscriptionSettings stored, SubscriptionSettings plaintext)
{
    private const int OverheadBytes = 1024;

    private readonly int _plaintextBytes =
        SizeOf(plaintext.Authorization) + (plaintext.Headers?.Sum(header => SizeOf(header.Value)) ?? 0);

    private volatile SecretRedactor? _redactor;
    private volatile DecryptedSettings? _withToken;

    public SubscriptionSettings Plaintext { get; } = plaintext;

    /// <summary>Created on first use, since an empty response needs none.</summary>
    public SecretRedactor Redactor => _redactor ??= SecretRedactor.For(Plaintext);

    /// <summary>The estimated memory, which grows when a redactor is first used.</summary>
    public int Bytes => OverheadBytes + _plaintextBytes + (_redactor?.Bytes ?? 0) + (_withToken?.Bytes ?? 0);

    /// <summary>
    /// False for other settings, after the end of a rotation's overlap, and if the previous secret could not be decrypted.
    /// </summary>
    public bool IsCurrent(SubscriptionSettings settings, DateTimeOffset now)
    {
        var needsPrevious = settings.PreviousSecret is not null && settings.OverlapAt(now) is not null;
        var hasPrevious = Plaintext.PreviousSecret is not null;
        return ReferenceEquals(settings, stored) && needsPrevious == hasPrevious;
    }

    /// <summary>Adds an OAuth token. POSTs that are in flight with an earlier token keep that token's redactor.</summary>
    public DecryptedSettings WithToken(Secret authorization)
    {
        if (_withToken is { } latest && latest.Plaintext.Authorization == authorization)
        {
            return latest;
        }

        var renewed = new DecryptedSettings(stored, Plaintext with { Authorization = authorization });
        _withToken = renewed;
        return renewed;
    }

    private static int SizeOf(Secret? secret) => sizeof(char) * (secret?.Value.Length ?? 0);
}

using System.IO.Hashing;
using System.Text;

namespace Webhook.Domain;

/// <summary>
/// Short hashes of a learner's email address and id. They let an erasure request find the learner's events after the payloads are
/// deleted, without storing the address or id.
/// </summary>
/// <param name="Email">The hash of the email address; 0 if there is none.</param>
/// <param name="Id">The hash of the id; 0 if there is none.</param>
public readonly record struct LearnerHash(uint Email, uint Id)
{
    public static LearnerHash From(LearnerKey learner)
    {
        ArgumentNullException.ThrowIfNull(learner);
        return new LearnerHash(Hash(learner.Email?.ToUpperInvariant()), Hash(learner.Id));
    }

    /// <summary>Hashes the learner in a payload. Returns the default value if there is no learner.</summary>
    public static LearnerHash FromPayload(ReadOnlyMemory<byte> payload) =>
        EventFields.FromPayload(payload) is { Learner: { } learner, UserId: var id }
            ? From(new LearnerKey(learner.Email, id))
            : default;

    /// <summary>Whether the email hashes or the id hashes match.</summary>
    public bool Matches(LearnerHash other) => (Email != 0 && Email == other.Email) || (Id != 0 && Id == other.Id);

    private static uint Hash(string? text) =>
        string.IsNullOrEmpty(text) ? 0 : XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(text));
}

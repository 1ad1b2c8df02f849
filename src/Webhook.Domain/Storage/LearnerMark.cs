using System.IO.Hashing;
using System.Text;

namespace Webhook.Domain;

/// <summary>
/// Short hashes of a learner's address and id. They find the events of a learner who is to be erased when the payloads are gone,
/// and name nobody.
/// </summary>
/// <param name="Email">Of the e-mail address; 0 for none.</param>
/// <param name="Id">Of the id; 0 for none.</param>
public readonly record struct LearnerMark(uint Email, uint Id)
{
    /// <summary>That of a learner who is looked for.</summary>
    public static LearnerMark Of(LearnerKey learner)
    {
        ArgumentNullException.ThrowIfNull(learner);
        return new LearnerMark(Hash(learner.Email?.ToUpperInvariant()), Hash(learner.Id));
    }

    /// <summary>That of the learner in a payload; the default where it names none.</summary>
    public static LearnerMark In(ReadOnlyMemory<byte> payload) =>
        Learner.FieldsIn(payload) is var (_, email, id) ? Of(new LearnerKey(email, id)) : default;

    /// <summary>Whether both are of the same learner.</summary>
    public bool Fits(LearnerMark other) => (Email != 0 && Email == other.Email) || (Id != 0 && Id == other.Id);

    private static uint Hash(string? text) =>
        string.IsNullOrEmpty(text) ? 0 : XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(text));
}

namespace Webhook.Domain;

/// <summary>The learner whom an event is about.</summary>
/// <param name="Name">The learner's name; may be empty.</param>
/// <param name="Email">The learner's email address; empty if there is none.</param>
public sealed record Learner(string Name, string Email)
{
    private const int MaxDisplayLength = 80;

    /// <summary>The size of an escaped character in JSON.</summary>
    private const int CharacterBytes = 6;

    /// <summary>Truncates the name and email address for lists, since either can be as long as a payload.</summary>
    public Learner ForList() =>
        Name.Length > MaxDisplayLength || Email.Length > MaxDisplayLength
            ? new Learner(Truncation.Shorten(Name, MaxDisplayLength), Truncation.Shorten(Email, MaxDisplayLength))
            : this;

    /// <summary>An upper bound on the serialized size in messages between nodes.</summary>
    internal int MaxBytes => 40 + (CharacterBytes * (Name.Length + Email.Length));
}

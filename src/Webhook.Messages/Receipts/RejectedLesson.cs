namespace Webhook.Messages;

/// <summary>The lesson of a rejected event, which support tickets name.</summary>
/// <param name="Id">The payload's <c>lesson.id</c>; null if it cannot be read.</param>
/// <param name="Title">The payload's <c>lesson.title</c>; null if it cannot be read.</param>
internal sealed record RejectedLesson(string? Id, string? Title)
{
    public const int MaxLength = 200;

    public string? Id { get; } = Clean(Id);

    public string? Title { get; } = Clean(Title);

    /// <summary>Returns null if neither value was found.</summary>
    public static RejectedLesson? Read(ReadOnlyMemory<byte> payload) =>
        LenientFields.Read(payload, "lesson"u8, "id"u8, "title"u8) is var (id, title) && (id ?? title) is not null
            ? new RejectedLesson(id, title)
            : null;

    /// <summary>Truncates between characters, and replaces NUL, which PostgreSQL cannot store.</summary>
    private static string? Clean(string? text) =>
        string.IsNullOrEmpty(text) ? null
        : (text.Length <= MaxLength ? text : text[..(char.IsHighSurrogate(text[MaxLength - 1]) ? MaxLength - 1 : MaxLength)])
            .Replace('\0', ' ');
}

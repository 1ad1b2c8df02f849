using System.Text;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Catalog;

/// <summary>An event type that the platform documents.</summary>
/// <param name="Name">The type's name.</param>
/// <param name="Description">Plain text for customers; null if there is none.</param>
/// <param name="Example">A canonical event, as an endpoint receives it while its subscription has a list.</param>
public sealed record CatalogEntry(string Name, string? Description, byte[] Example)
{
    /// <summary>Whether pages link to the example instead of showing it, which keeps them small.</summary>
    public bool IsLinked { get; init; }
}

/// <summary>The contents of the catalog's folder: for each type <c>NAME.json</c>, and optionally <c>NAME.txt</c>.</summary>
/// <param name="Types">Lessons, and then the other types by name.</param>
/// <param name="Problems">A sentence for each file that was skipped.</param>
internal sealed record CatalogFolder(IReadOnlyList<CatalogEntry> Types, IReadOnlyList<string> Problems)
{
    private const int MaxTypes = 1_000;
    private const int MaxDescriptionLength = 2_000;
    private const int MaxShownExampleBytes = 8 * 1024;
    private const int MaxShownTotalBytes = 64 * 1024;

    private const string NotAnExample = "An example is a JSON object with the fields type and timestamp, and without lesson.";
    private const string NotUnicode = "The text is not Unicode. Save it as UTF-8.";

    private static readonly CatalogEntry Lesson = new(
        EventType.Lesson, "A learner completed a lesson.", TypeSelection.AddLabel(SampleLesson.Payload).ToArray());

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static readonly CatalogFolder Empty = new([Lesson], []);

    /// <summary>Skips and names whatever cannot be read.</summary>
    public static CatalogFolder Read(string path)
    {
        List<string> files;
        try
        {
            // Editors, macOS and Kubernetes keep their own files under names that start with a dot.
            files = [.. Directory.EnumerateFiles(path).Where(file => Path.GetFileName(file)[0] != '.')];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return Empty with { Problems = ["The folder is missing or unreadable. Check the setting EventTypesPath."] };
        }

        List<string> problems = [];
        files.Sort(StringComparer.Ordinal);
        var exampleFiles = files.FindAll(file => HasExtension(file, ".json"));
        var excess = exampleFiles.Skip(MaxTypes).Select(file => Path.GetFileName(file)).ToList();
        if (excess.Count > 0)
        {
            problems.Add(
                $"The folder has over {CountText.Count(MaxTypes, "example")}, so the last by name were skipped: "
                + $"{EventTypeList.Describe(excess)}. Delete the examples of unused types.");
        }

        var examples = ReadAll(exampleFiles.Take(MaxTypes), ReadExample, problems);
        var documented = exampleFiles.Take(MaxTypes).Select(Path.GetFileNameWithoutExtension).Append(Lesson.Name).ToHashSet();
        var skipped = excess.Select(Path.GetFileNameWithoutExtension).ToHashSet();
        // Stray text files only cause problems, so they must not use up the limit of the descriptions.
        var descriptionFiles = files
            .Where(file => HasExtension(file, ".txt") && !skipped.Contains(Path.GetFileNameWithoutExtension(file)))
            .OrderBy(file => !documented.Contains(Path.GetFileNameWithoutExtension(file)))
            .Take(2 * MaxTypes);
        var descriptions = ReadAll(descriptionFiles, (name, file) => ReadDescription(name, file, documented), problems);
        var lesson = Lesson with { Description = descriptions.GetValueOrDefault(Lesson.Name) ?? Lesson.Description };
        return new CatalogFolder([lesson, .. ToEntries(examples, descriptions)], problems);
    }

    private static IEnumerable<CatalogEntry> ToEntries(
        SortedDictionary<string, byte[]> examples, SortedDictionary<string, string?> descriptions)
    {
        var room = MaxShownTotalBytes;
        foreach (var (name, example) in examples)
        {
            var isLinked = example.Length > Math.Min(room, MaxShownExampleBytes);
            room -= isLinked ? 0 : example.Length;
            yield return new CatalogEntry(name, descriptions.GetValueOrDefault(name), example) { IsLinked = isLinked };
        }
    }

    private static bool HasExtension(string file, string extension) =>
        file.EndsWith(extension, StringComparison.OrdinalIgnoreCase);

    private static SortedDictionary<string, T> ReadAll<T>(
        IEnumerable<string> files, Func<string, FileStream, T> read, List<string> problems)
    {
        var contents = new SortedDictionary<string, T>(StringComparer.Ordinal);
        foreach (var path in files)
        {
            var name = Path.GetFileNameWithoutExtension(path);
            try
            {
                using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                contents[name] = read(name, file);
            }
            catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                var problem = e is InvalidDataException ? e.Message : "The file is unreadable. Check its permissions.";
                problems.Add(Truncation.Shorten($"{Path.GetFileName(path)} was skipped. {problem}", 500));
            }
        }

        return contents;
    }

    private static byte[] ReadExample(string name, FileStream file)
    {
        if (name == EventType.Lesson)
        {
            throw new InvalidDataException("The example of a lesson is built in, so delete the file.");
        }

        // One byte more than the limit makes the validation report an oversized file.
        var bytes = new BinaryReader(file).ReadBytes((int)Math.Min(file.Length, LessonPayload.MaxJsonBytes + 1));
        // For these mistakes, the validation would advise the sender of a lesson.
        if (bytes.Length <= LessonPayload.MaxJsonBytes)
        {
            CheckText(bytes);
        }

        var fault = LessonPayload.Parse(bytes, out var canonical);
        var type = LenientFields.ReadType(bytes);
        if (type == EventType.Lesson)
        {
            throw new InvalidDataException($"The type {type} is reserved for lessons. Change it to {name}.");
        }

        if (type is null && fault?.Field != "")
        {
            throw new InvalidDataException(NotAnExample);
        }

        if (fault is not null)
        {
            throw new InvalidDataException($"{fault.Field}{(fault.Field.Length == 0 ? "" : ": ")}{fault.Detail}");
        }

        return type == name ? canonical! : throw new InvalidDataException($"Its type is {type}, so name the file {type}.json.");
    }

    private static void CheckText(byte[] example)
    {
        if (PayloadText.TryDecode(example, out var text) is not null)
        {
            throw new InvalidDataException(NotUnicode);
        }

        if (text.Span.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
        {
            throw new InvalidDataException(NotAnExample);
        }
    }

    private static string? ReadDescription(string name, FileStream file, HashSet<string?> documented)
    {
        if (!documented.Contains(name))
        {
            throw new InvalidDataException($"A description needs an example next to it, in {name}.json.");
        }

        var text = new char[MaxDescriptionLength + 1];
        try
        {
            var length = new StreamReader(file, StrictUtf8).ReadBlock(text);
            if (length > MaxDescriptionLength)
            {
                throw new InvalidDataException($"A description has at most {MaxDescriptionLength} characters.");
            }

            var description = new string(text, 0, length).Trim().ReplaceLineEndings("\n");
            return description.Length == 0 ? null : description;
        }
        catch (DecoderFallbackException)
        {
            throw new InvalidDataException(NotUnicode);
        }
    }
}

using System.Text;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Catalog;

/// <summary>An event type that the platform documents.</summary>
/// <param name="Name">The type's name.</param>
/// <param name="Description">Plain text for customers; null if there is none.</param>
/// <param name="Example">A canonical event, as an endpoint receives it while its subscription has a list.</param>
public sealed record CatalogEntry(string Name, string? Description, byte[] Example);

/// <summary>The contents of the catalog's folder: for each type <c>NAME.json</c>, and optionally <c>NAME.txt</c>.</summary>
/// <param name="Types">Lessons, and then the other types by name.</param>
/// <param name="Problems">A sentence for each file that was skipped.</param>
internal sealed record CatalogFolder(IReadOnlyList<CatalogEntry> Types, IReadOnlyList<string> Problems)
{
    private const int MaxFiles = 1_000;
    private const int MaxDescriptionLength = 2_000;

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
            files = [.. Directory.EnumerateFiles(path).Where(file => Path.GetFileName(file)[0] != '.').Take(MaxFiles + 1)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return Empty with { Problems = ["The folder is missing or unreadable. Check the setting EventTypesPath."] };
        }

        List<string> problems = files.Count > MaxFiles ? [$"The folder has over {MaxFiles} files, so some were skipped."] : [];
        files.Sort(StringComparer.Ordinal);
        var examples = ReadAll(files, ".json", ReadExample, problems);
        var documented = files.Where(file => HasExtension(file, ".json")).Select(Path.GetFileNameWithoutExtension).ToHashSet();
        var descriptions = ReadAll(files, ".txt", (name, file) => ReadDescription(name, file, documented), problems);
        var lesson = Lesson with { Description = descriptions.GetValueOrDefault(Lesson.Name) ?? Lesson.Description };
        var others = examples.Select(e => new CatalogEntry(e.Key, descriptions.GetValueOrDefault(e.Key), e.Value));
        return new CatalogFolder([lesson, .. others], problems);
    }

    private static bool HasExtension(string file, string extension) =>
        file.EndsWith(extension, StringComparison.OrdinalIgnoreCase);

    private static SortedDictionary<string, T> ReadAll<T>(
        List<string> files, string extension, Func<string, FileStream, T> read, List<string> problems)
    {
        var contents = new SortedDictionary<string, T>(StringComparer.Ordinal);
        foreach (var path in files.Where(file => HasExtension(file, extension)))
        {
            var name = Path.GetFileNameWithoutExtension(path);
            try
            {
                using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                contents[name] = read(name, file);
            }
            catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                var problem = e is InvalidDataException ? e.Message : "The node cannot read it. Check its permissions.";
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
        var fault = LessonPayload.Parse(bytes, out var canonical);
        var type = LenientFields.ReadType(bytes);
        if (type is null && fault?.Field != "")
        {
            throw new InvalidDataException("An example needs the fields type and timestamp, and must not have lesson.");
        }

        if (fault is not null)
        {
            throw new InvalidDataException($"{fault.Field}{(fault.Field.Length == 0 ? "" : ": ")}{fault.Detail}");
        }

        return type == name ? canonical! : throw new InvalidDataException($"Its type is {type}, so name the file {type}.json.");
    }

    private static string? ReadDescription(string name, FileStream file, HashSet<string?> documented)
    {
        if (name != EventType.Lesson && !documented.Contains(name))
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
            throw new InvalidDataException("The text is not Unicode. Save it as UTF-8.");
        }
    }
}

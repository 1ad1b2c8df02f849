using System.Text;
using Webhook.Messages.Serialization;

namespace Webhook.Tests;

/// <summary>
/// Each manifest has a golden file, which every later version must still read, and write byte for byte. Set
/// <c>WRITE_GOLDEN=1</c> to create missing files. To renew a file that no release has, delete it first.
/// </summary>
internal static class GoldenFile
{
    /// <summary>Snapshots of 0.22.0 and older have this field, which is no longer written.</summary>
    private static ReadOnlySpan<byte> RetiredField => ",\"marks\":[]"u8;

    /// <summary>
    /// Checks that the value serializes to the file's bytes, and that those bytes survive a round trip. A variant is a second
    /// file of the same manifest, for fields that were added later and may be left out.
    /// </summary>
    public static void Check(RecordTable table, string folder, object value, string? variant = null)
    {
        var format = table.FormatOf(value);
        var written = table.Write(value);
        // A file keeps the manifest that its release wrote, which may have become an alias since.
        var manifest = format.Aliases.FirstOrDefault(alias => Contains(PathOf(folder, alias, variant), written)) ?? format.Manifest;
        var path = PathOf(folder, manifest, variant);
        if (Environment.GetEnvironmentVariable("WRITE_GOLDEN") == "1" && !File.Exists(path))
        {
            Directory.CreateDirectory(FolderOf(folder));
            File.WriteAllBytes(path, written);
        }

        Assert.True(File.Exists(path), $"{path} is missing. Run the test once with WRITE_GOLDEN=1 to create it.");
        var golden = File.ReadAllBytes(path);
        var expected = WithoutRetiredField(golden);
        Assert.Equal(Encoding.UTF8.GetString(expected), Encoding.UTF8.GetString(written));
        Assert.Equal(expected, table.Write(table.Read(golden, manifest)));
    }

    /// <summary>Deserializes the golden file of a format that this version reads, but no longer writes.</summary>
    public static object Read(RecordTable table, string folder, string manifest) => table.Read(File.ReadAllBytes(PathOf(folder, manifest, null)), manifest);

    /// <summary>The manifests that have a file.</summary>
    public static IEnumerable<string> ManifestsOf(string folder) =>
        Directory.GetFiles(FolderOf(folder), "*.golden")
            .Select(f => Path.GetFileNameWithoutExtension(f)!.Split('-')[0])
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static bool Contains(string path, byte[] bytes) =>
        File.Exists(path) && WithoutRetiredField(File.ReadAllBytes(path)).SequenceEqual(bytes);

    private static byte[] WithoutRetiredField(byte[] golden)
    {
        var at = golden.AsSpan().IndexOf(RetiredField);
        return at < 0 ? golden : [.. golden[..at], .. golden[(at + RetiredField.Length)..]];
    }

    private static string PathOf(string folder, string manifest, string? variant) =>
        Path.Combine(FolderOf(folder), variant is null ? $"{manifest}.golden" : $"{manifest}-{variant}.golden");

    private static string FolderOf(string folder) => Repository.PathOf("tests", "Webhook.Tests", "Golden", folder);
}

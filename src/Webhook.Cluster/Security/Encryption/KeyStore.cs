using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Where the key ring is stored.</summary>
internal interface IKeyStore
{
    /// <summary>Returns the XML of each key and revocation. It is not parsed, so that a corrupt key hides no other.</summary>
    IReadOnlyList<string> ReadAll();

    void Add(string name, XElement key);

    /// <summary>Atomically replaces each key for which <paramref name="replace"/> returns one. Returns their number.</summary>
    int Replace(Func<string, XElement?> replace);
}

/// <summary>Stores each key in its own file.</summary>
internal sealed class KeyFolder(string path) : IKeyStore
{
    /// <summary>A file that this user may not read is returned as empty, and so counts as an unreadable key.</summary>
    public IReadOnlyList<string> ReadAll() =>
        Directory.Exists(path) ? [.. new DirectoryInfo(path).EnumerateFiles("*.xml").Select(Read)] : [];

    /// <summary>Syncs the file. Data Protection's repository does not, so a power failure could destroy the key.</summary>
    public void Add(string name, XElement key) =>
        DurableFiles.Write(Path.Combine(Create().FullName, $"{name}.xml"), Encoding.UTF8.GetBytes($"{key}"), ownerOnly: true);

    public int Replace(Func<string, XElement?> replace)
    {
        var count = 0;
        foreach (var file in new DirectoryInfo(path).GetFiles("*.xml"))
        {
            if (replace(Read(file)) is { } key)
            {
                DurableFiles.Replace(file.FullName, Encoding.UTF8.GetBytes($"{key}"));
                count++;
            }
        }

        return count;
    }

    /// <summary>Creates the folder, for its owner only, unless it exists.</summary>
    public DirectoryInfo Create() => DurableFiles.CreateFolder(path, ownerOnly: true);

    private static string Read(FileInfo file)
    {
        try
        {
            return File.ReadAllText(file.FullName);
        }
        catch (UnauthorizedAccessException)
        {
            return "";
        }
    }
}

/// <summary>Holds keys in memory, for a Data Protection provider that must not touch the stored key ring.</summary>
internal sealed class MemoryKeys(params IEnumerable<XElement> keys) : IXmlRepository
{
    private readonly List<XElement> _keys = [.. keys];

    public IReadOnlyCollection<XElement> GetAllElements() => _keys;

    public void StoreElement(XElement element, string friendlyName) => _keys.Add(element);
}

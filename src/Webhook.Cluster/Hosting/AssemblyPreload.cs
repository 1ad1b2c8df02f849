using System.Reflection;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Loads all the assemblies that a node may use. .NET would load each at its first use, which needs a file handle, and never
/// retries a failed load. A moment without free handles would then break a feature, or all of them, until a restart.
/// </summary>
internal static class AssemblyPreload
{
    public static void Run() => LoadReferences(typeof(AssemblyPreload).Assembly, seen: []);

    private static void LoadReferences(Assembly assembly, HashSet<string?> seen)
    {
        foreach (var name in assembly.GetReferencedAssemblies().Where(name => seen.Add(name.Name)))
        {
            if (TryLoad(name) is { } reference)
            {
                LoadReferences(reference, seen);
            }
        }
    }

    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (FileNotFoundException)
        {
            // Libraries refer to optional assemblies that are not shipped, such as those for Windows.
            return null;
        }
    }
}

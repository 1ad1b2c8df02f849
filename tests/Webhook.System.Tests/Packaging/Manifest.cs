using System.Text.RegularExpressions;
using k8s;
using k8s.Models;

namespace Webhook.Tests.Packaging;

/// <summary>Reads the files in <c>docker/kubernetes</c>.</summary>
internal static class Manifest
{
    public const string Namespace = "lessons";

    public static List<object> Load(string file) =>
        KubernetesYaml.LoadAllFromString(Repository.Read("docker", "kubernetes", file), strict: true);

    /// <summary>The settings that the manifest's comment gives for IPv6.</summary>
    public static Dictionary<string, string> ReadIPv6Settings()
    {
        var text = Repository.Read("docker", "kubernetes", "webhook.yaml");
        return Regex.Matches(text, """# - \{ name: (Webhook__Remoting__\w+), value: "(.+)" \}""")
            .ToDictionary(line => line.Groups[1].Value, line => line.Groups[2].Value);
    }

    /// <summary>A pod's settings: its environment variables, expanded as Kubernetes would, and the secret's files.</summary>
    /// <param name="pod">The pod's name.</param>
    /// <param name="folder">Stands in for the pod's volumes.</param>
    public static Dictionary<string, string> EnvironmentOf(string pod, string folder)
    {
        var node = Load("webhook.yaml").OfType<V1StatefulSet>().Single().Spec.Template.Spec.Containers.Single();
        var secret = Load("secret.yaml").OfType<V1Secret>().Single();
        using var authority = ShortKeys.Open(folder);
        var given = secret.StringData.Keys.ToDictionary(
            key => key,
            key => key.EndsWith("String", StringComparison.Ordinal) ? "Host=db;Database=webhook" : new string(key[^10], 64));
        foreach (var variable in node.Env)
        {
            var value = variable.ValueFrom switch
            {
                { FieldRef.FieldPath: "metadata.name" } => pod,
                { FieldRef.FieldPath: "metadata.namespace" } => Namespace,
                _ => given.Aggregate(
                    variable.Value, (text, known) => text.Replace($"$({known.Key})", known.Value, StringComparison.Ordinal)),
            };
            given[variable.Name] = value.StartsWith("/etc/webhook/", StringComparison.Ordinal) ? Mount(value) : value;
        }

        Assert.All(given.Values, value => Assert.DoesNotContain("$(", value, StringComparison.Ordinal));
        Assert.All(given.Keys, name => Assert.Matches("^(POD_|Webhook__)", name));
        return given.Where(e => e.Key.StartsWith("Webhook__", StringComparison.Ordinal)).ToDictionary();

        string Mount(string path)
        {
            var name = Path.GetFileNameWithoutExtension(path);
            if (name == "settings")
            {
                return Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
            }

            // All pods share the files.
            var file = Path.Combine(folder, Path.GetFileName(path));
            return File.Exists(file) ? file : authority.Issue(name);
        }
    }
}

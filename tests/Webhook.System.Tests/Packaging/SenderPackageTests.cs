using System.IO.Compression;
using System.Xml.Linq;

namespace Webhook.Tests.Packaging;

public sealed class SenderPackageTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("Webhook.Messages", "Akka.Cluster.Tools", "Newtonsoft.Json")]
    [InlineData("Webhook.Outbox", "Webhook.Messages")]
    [Trait("Category", "Gate")]
    public async Task A_library_for_senders_packs_with_its_documentation_and_depends_on_little(string name, params string[] needed)
    {
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "dotnet", Repository.Root, "pack", $"src/{name}", "--no-build", "--configuration", Repository.Configuration, "--output", _folder.Path);
        Assert.True(code == 0, output + error);
        Assert.DoesNotContain("warn", output + error, StringComparison.OrdinalIgnoreCase);
        using var symbols = ZipFile.OpenRead(Assert.Single(Directory.GetFiles(_folder.Path, $"{name}.*.snupkg")));
        Assert.NotNull(symbols.GetEntry($"lib/net11.0/{name}.pdb"));
        using var package = ZipFile.OpenRead(Assert.Single(Directory.GetFiles(_folder.Path, $"{name}.*.nupkg")));
        Assert.Equal(
            [$"lib/net11.0/{name}.dll", $"lib/net11.0/{name}.xml"],
            package.Entries.Select(e => e.FullName).Where(n => n.StartsWith("lib/", StringComparison.Ordinal)).Order());

        using var stream = package.GetEntry($"{name}.nuspec")!.Open();
        var metadata = XDocument.Load(stream).Root!.Elements().Single();
        var dependencies = metadata.Descendants().Where(e => e.Name.LocalName == "dependency").ToList();
        Assert.Equal(needed, dependencies.Select(d => d.Attribute("id")!.Value).Order());

        var fields = metadata.Elements().ToDictionary(e => e.Name.LocalName, e => e.Value);
        Assert.NotEmpty(fields["description"]);
        Assert.NotEmpty(fields["tags"]);
        Assert.NotEqual(name, fields["authors"]);
        Assert.NotNull(package.GetEntry(fields["readme"]));
        Assert.DoesNotContain("license", fields.Keys);
    }

    [Fact]
    public async Task The_Petabridge_Cmd_host_is_part_of_a_build_that_asks_for_it_and_of_no_other()
    {
        const string file = "Node.PetabridgeCmd.cs";
        var plain = await ItemsAsync();
        Assert.DoesNotContain("Petabridge", plain, StringComparison.Ordinal);
        var asked = await ItemsAsync("-p:PetabridgeCmd=true");
        Assert.Contains(file, asked, StringComparison.Ordinal);
        Assert.All(
            new[] { "Petabridge.Cmd.Host", "Petabridge.Cmd.Cluster", "Petabridge.Cmd.Cluster.Sharding" },
            name => Assert.Contains($"\"{name}\"", asked, StringComparison.Ordinal));
    }

    /// <summary>The files and packages of a build that is only evaluated.</summary>
    private static async Task<string> ItemsAsync(params string[] properties)
    {
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "dotnet", Repository.PathOf("src", "Webhook.Cluster"),
            ["msbuild", "-getItem:Compile", "-getItem:PackageReference", .. properties]);
        Assert.True(code == 0, output + error);
        return output;
    }
}

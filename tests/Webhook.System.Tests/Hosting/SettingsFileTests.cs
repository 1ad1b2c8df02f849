using Webhook.Cluster.Hosting;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

/// <summary>An <c>appsettings.json</c> in the folder in which a node is started.</summary>
[Trait("Category", "Gate")]
public sealed class SettingsFileTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Settings_file_in_the_working_directory_is_loaded()
    {
        var error = await FailsAsync("""{ "Webhook": { "Delivery": { "Retries": 99 } } }""");
        Assert.StartsWith("Webhook:Delivery:Retries is out of range", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Arguments_override_the_settings_file()
    {
        var error = await FailsAsync("""{ "Webhook": { "Delivery": { "Retries": 99 } } }""", "--Webhook:Delivery:Retries=3", "--Webhook:Http:Url=nonsense");
        Assert.StartsWith("Webhook:Http:Url ", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_JSON_is_reported_in_one_line_with_file_and_line_number()
    {
        var error = await FailsAsync("{ \"Webhook\": {\n  \"Http\": { \"Url\": \"http://127.0.0.1:0\" }\n  \"Delivery\": {} } }");
        Assert.StartsWith($"{Path.Combine(_folder.Path, "appsettings.json")}, line 3: ", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CLI_command_reports_the_same_settings_error()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "appsettings.json"), "{ nonsense");
        var (code, _, error) = await CommandRunner.RunProgramAsync("dotnet", _folder.Path, [typeof(Node).Assembly.Location, "database", "migrate"]);
        Assert.Equal(1, code);
        Assert.StartsWith(
            $"{Path.Combine(_folder.Path, "appsettings.json")}, line 1: ",
            Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_file_does_not_silently_abandon_the_database_of_an_earlier_version()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "data"));
        var old = Path.Combine(_folder.Path, "data", "webhook.db");
        await File.WriteAllTextAsync(old, "");
        var error = await FailsAsync("""{ "Webhook": { "Persistence": { "ConnectionString": "Data Source=other.db" } } }""");
        Assert.StartsWith(
            $"Webhook:Persistence:ConnectionString points to {Path.Combine(_folder.Path, "other.db")}, but another database exists at {old}",
            error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tilde_means_the_home_folder_unless_a_folder_of_that_name_has_the_database()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "~"));
        var old = Path.Combine(_folder.Path, "~", "webhook.db");
        await File.WriteAllTextAsync(old, "");
        var error = await FailsAsync("{}", "--Webhook:Persistence:ConnectionString=Data Source=~/webhook.db");
        Assert.Contains(
            $"points to {Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), "webhook.db")}, ",
            error,
            StringComparison.Ordinal);
        Assert.Contains(old, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_are_loaded_from_a_folder_with_one_file_per_setting()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "Webhook__Delivery__Retries"), $"7{Environment.NewLine}");
        var builder = SettingsFiles.CreateBuilder(
            [$"--Webhook:SettingsPath={_folder.Path}", "--Webhook:Delivery:Timeout=10s"]);
        SettingsFiles.AddFolder(builder.Configuration);
        Assert.Equal(("7", "10s"), (builder.Configuration["Webhook:Delivery:Retries"], builder.Configuration["Webhook:Delivery:Timeout"]));
        Assert.Contains(SettingsFiles.LoadedPaths(builder.Configuration), path => Path.TrimEndingDirectorySeparator(path) == _folder.Path);
    }

    [Fact]
    public void Relative_HTTPS_certificate_path_is_resolved_against_the_working_directory()
    {
        var here = Path.GetRelativePath(Environment.CurrentDirectory, _folder.File);
        File.WriteAllText(here, "");
        var builder = SettingsFiles.CreateBuilder(
            [$"--Kestrel:Certificates:Default:Path={here}", "--Kestrel:Certificates:Default:KeyPath=beside.key"]);
        SettingsFiles.FindCertificate(builder.Configuration);
        var certificate = builder.Configuration.GetSection("Kestrel:Certificates:Default");
        Assert.Equal((_folder.File, "beside.key"), (certificate["Path"], certificate["KeyPath"]));
    }

    private async Task<string> FailsAsync(string settings, params string[] arguments)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "appsettings.json"), settings);
        var (code, _, error) = await CommandRunner.RunProgramAsync(
            "dotnet", _folder.Path, [typeof(Node).Assembly.Location, "--Webhook:Remoting:Port=0", .. arguments]);
        Assert.Equal(1, code);
        return Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}

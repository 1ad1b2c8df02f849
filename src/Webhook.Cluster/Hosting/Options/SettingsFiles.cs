using System.Text.Json;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Json;
using Microsoft.Extensions.Configuration.KeyPerFile;
using Microsoft.Extensions.FileProviders;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>
/// The settings files, in increasing precedence: <c>appsettings.json</c> next to the executable, <c>appsettings.json</c> in the
/// working directory, and a folder with one file per setting.
/// </summary>
internal static class SettingsFiles
{
    public const string Name = "appsettings.json";

    /// <summary>
    /// Creates a host builder that does not watch its settings file. Settings are read only once, and a watcher fails on a host
    /// that has run out of inotify instances.
    /// </summary>
    public static WebApplicationBuilder CreateBuilder(string[] args) => WebApplication.CreateBuilder(new WebApplicationOptions
    {
        Args = ["--hostBuilder:reloadConfigOnChange=false", .. args],
        ContentRootPath = AppContext.BaseDirectory,
        // The static asset manifest is named after this assembly. The default is the entry assembly, which differs in tests.
        ApplicationName = typeof(SettingsFiles).Assembly.GetName().Name,
    });

    /// <summary>Reads a node's settings from all sources, without validating them.</summary>
    public static ConfigurationManager Load(string[] args)
    {
        var configuration = CreateBuilder(args).Configuration;
        AddWorkingFolder(configuration);
        AddFolder(configuration);
        FindCertificate(configuration);
        return configuration;
    }

    /// <summary>Adds the working directory's settings file. Environment variables and arguments override it.</summary>
    /// <exception cref="InvalidDataException">The file is not valid JSON.</exception>
    public static void AddWorkingFolder(ConfigurationManager configuration)
    {
        var folder = Environment.CurrentDirectory;
        if (Path.TrimEndingDirectorySeparator(folder) == Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory)
            || !File.Exists(Path.Combine(folder, Name)))
        {
            return;
        }

        var last = configuration.Sources.Index().Last(s => s.Item is JsonConfigurationSource).Index;
        configuration.Sources.Insert(
            last + 1, new JsonConfigurationSource { Path = Name, FileProvider = new PhysicalFileProvider(folder) });
    }

    /// <summary>Adds the <see cref="WebhookOptions.SettingsPath"/> folder, if it exists.</summary>
    /// <exception cref="UnauthorizedAccessException">A file in the folder cannot be read.</exception>
    public static void AddFolder(ConfigurationManager configuration)
    {
        var path = configuration[$"{WebhookOptions.Section}:{nameof(WebhookOptions.SettingsPath)}"]?.Trim();
        if (string.IsNullOrEmpty(path) || !Directory.Exists(path = Path.GetFullPath(HomePath.Expand(path))))
        {
            return;
        }

        var last = configuration.Sources.Index().Last(s => s.Item is JsonConfigurationSource).Index;
        configuration.Sources.Insert(
            last + 1, new KeyPerFileConfigurationSource { FileProvider = new PhysicalFileProvider(path) });
    }

    /// <summary>
    /// Resolves relative paths of Kestrel's certificate against the working directory, like all other path settings. If the file
    /// is not there, the path stays relative to the executable.
    /// </summary>
    public static void FindCertificate(ConfigurationManager configuration)
    {
        foreach (var key in new[] { "Kestrel:Certificates:Default:Path", "Kestrel:Certificates:Default:KeyPath" })
        {
            if (File.Exists(configuration[key]))
            {
                configuration[key] = Path.GetFullPath(configuration[key]!);
            }
        }
    }

    /// <summary>Removes settings files and environment variables from the configuration sources.</summary>
    public static void KeepArguments(ConfigurationManager configuration)
    {
        foreach (var source in configuration.Sources
            .Where(s => s is JsonConfigurationSource or EnvironmentVariablesConfigurationSource { Prefix: null or "" }).ToList())
        {
            configuration.Sources.Remove(source);
        }
    }

    /// <summary>Returns the full paths of the settings files and the settings folder that were loaded.</summary>
    public static IEnumerable<string> LoadedPaths(ConfigurationManager configuration) =>
        configuration.Sources
            .Select(source => source switch
            {
                JsonConfigurationSource file =>
                    file.FileProvider?.GetFileInfo(file.Path!) is { Exists: true, PhysicalPath: var path } ? path : null,
                KeyPerFileConfigurationSource { FileProvider: PhysicalFileProvider folder } => folder.Root,
                _ => null,
            })
            .OfType<string>();

    /// <summary>Describes why a settings file could not be parsed, without quoting its contents.</summary>
    public static string DescribeError(InvalidDataException failure)
    {
        var file = failure.Message.Split('\'') is [_, var path, ..] ? path : Name;
        for (var e = failure.InnerException; e is not null; e = e.InnerException)
        {
            if (e is JsonException { LineNumber: { } line })
            {
                return $"{file}, line {line + 1}: invalid JSON. Check for a missing or extra comma, quote or bracket on or just "
                    + "before this line.";
            }
        }

        return $"{file} cannot be read: {failure.InnerException?.Message ?? "invalid JSON."}";
    }
}

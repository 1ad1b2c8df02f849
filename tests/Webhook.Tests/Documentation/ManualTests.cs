using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security;
using Webhook.Domain.Notifications;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Documentation;

/// <summary>Checks the manual's links, names, commands and settings against the code.</summary>
public sealed partial class ManualTests
{
    [Fact]
    public void Each_link_resolves_to_a_file_and_a_heading()
    {
        var broken = Manual.Pages.SelectMany(page => page.Links.Where(link => !Resolves(page, link)).Select(link => $"{page.Name}: {link}"));
        Assert.Empty(broken);

        bool Resolves(Page from, string link)
        {
            var parts = link.Split('#');
            var target = parts[0].Length == 0
                ? from.Name
                : Path.GetRelativePath(Repository.Root, Repository.PathOf(Path.GetDirectoryName(from.Name)!, parts[0]));
            return Path.Exists(Repository.PathOf(target))
                && (parts.Length == 1 || new Page(target, Repository.Read(target)).Anchors.Contains(parts[1]));
        }
    }

    [Fact]
    public void No_page_or_sample_teaches_an_event_id_that_a_restore_could_repeat()
    {
        var samples = Directory.GetFiles(Repository.PathOf("docs", "samples"), "*", SearchOption.AllDirectories)
            .Where(path => Path.GetExtension(path) is ".cs" or ".py" or ".rb" or ".php" or ".mjs" or ".java")
            .Select(File.ReadAllText);
        var pages = Manual.Pages.Where(page => page.Name != "CHANGELOG.md" && Path.GetFileName(page.Name) != "upgrading.md");
        var ids = samples.Concat(pages.Select(page => page.Text))
            .SelectMany(text => Regex.Matches(text, @"attempt-([0-9a-f]+\b|#?\{.*?\})")).Select(match => match.Groups[1].Value);

        Assert.NotEmpty(ids);
        Assert.All(ids, id => Assert.Matches(@"^[0-9a-f]{32}$|NewGuid\(\):N|hex\(16\)", id));
    }

    [Fact]
    public void The_index_lists_each_page()
    {
        var index = new Page("README.md", Repository.Read("docs", "README.md"));
        var pages = Directory.GetFiles(Repository.PathOf("docs"), "*.md").Select(Path.GetFileName);
        Assert.Empty(pages.Except(index.Links.Append(index.Name)));
    }

    [Fact]
    public void Each_folder_file_and_class_that_a_page_names_exists()
    {
        string[] patterns = ["*.cs", "*.razor"];
        var files = patterns.SelectMany(
            pattern => Directory.GetFiles(Repository.PathOf("src"), pattern, SearchOption.AllDirectories));
        var source = string.Concat(files.Select(File.ReadAllText));
        var missing = Manual.Pages.SelectMany(page => page.Names.Where(name => !Exists(page, name)).Select(name => $"{page.Name}: {name}"));
        Assert.Empty(missing);

        bool Exists(Page page, string name) =>
            InRepository().IsMatch(name) ? Path.Exists(Repository.PathOf(name))
            : FullName().IsMatch(name)
                ? Path.Exists(Repository.PathOf("src", name))
                    || typeof(Node).Assembly.GetType(name) is not null
                    || source.Contains($"\"{name}\"", StringComparison.Ordinal)
            : !IsAboutCode(page) || !ClassName().IsMatch(name) || IsLinked(page, name) || Regex.IsMatch(source, $@"\b{name}\b");

        // A linked class may be outside src, and the test above checks the link.
        static bool IsLinked(Page page, string name) =>
            page.Links.Any(link => link.EndsWith($"/{name}.cs", StringComparison.Ordinal));

        static bool IsAboutCode(Page page) =>
            page.Name.Contains("architecture", StringComparison.Ordinal)
            || page.Name.Contains("decisions", StringComparison.Ordinal);
    }

    [Fact]
    public void Archive_names_packages_and_the_changelog_have_the_current_version()
    {
        var version = typeof(Node).Assembly.GetName().Version!.ToString(3);
        var named = Manual.Pages.SelectMany(page => NamedVersion().Matches(page.Text)).Select(match => match.Value);
        Assert.Equal([version], named.Distinct());
        Assert.Contains($"\n## {version}\n", Repository.Read("CHANGELOG.md"), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_notification_is_shown_as_it_is_sent()
    {
        var shown = Repository.Read("docs", "samples", "ops", "notifications.jsonl").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(4, shown.Length);
        Assert.All(shown, line =>
        {
            var root = JsonSerializer.Deserialize<JsonElement>(line);
            var data = root.GetProperty("data");
            var notification = new OperatorNotification(
                1, root.GetProperty("type").GetString()!, root.GetProperty("timestamp").GetDateTimeOffset(), data.GetProperty("host").GetString()!,
                data.GetProperty("undelivered").GetInt32(), data.GetProperty("parked").GetInt32())
            {
                EventId = Of("event")?.GetString(),
                Status = Of("status")?.GetInt32(),
                Reason = Of("reason")?.GetString(),
                Attempts = Of("attempts")?.GetInt32(),
                Outage = Of("suspended_since") is { } since ? new Outage(since.GetDateTimeOffset(), data.GetProperty("suspensions").GetInt32()) : null,
                Limit = Of("events_limit")?.GetInt32(),
                Bytes = Of("bytes")?.GetInt64(),
            };
            Assert.Equal(line, Encoding.UTF8.GetString(NotificationBody.CreateEvent(data.GetProperty("subscription").GetString()!, notification).Payload.Span));

            JsonElement? Of(string name) => data.TryGetProperty(name, out var value) ? value : null;
        });
    }

    [Fact]
    public void Each_setting_is_described_with_its_default_and_no_other_is_named()
    {
        var manual = Repository.Read("docs", "settings.md");
        var settings = SettingsOf(new WebhookOptions(), "").ToDictionary();
        Assert.All(settings, setting => Assert.Matches($@"\n\| `{setting.Key}` \| {(setting.Value is { } value ? $"`{Regex.Escape(value)}` " : "")}", manual));

        var named = Manual.Pages.SelectMany(page => page.Names).SelectMany(name => Setting().Matches(name)).Select(name => name.Value).ToHashSet();
        Assert.All(
            named,
            name => Assert.Contains(
                settings.Keys,
                known => known == name
                    || known.StartsWith($"{name}:", StringComparison.Ordinal)
                    || name.StartsWith($"{known}:", StringComparison.Ordinal)));
    }

    [Fact]
    public void Each_sender_option_is_described_with_its_default()
    {
        var page = Manual.Pages.Single(p => p.Name == Path.Combine("docs", "sender.md"));
        Assert.All(typeof(LessonEventSenderOptions).GetProperties(), option =>
        {
            var value = option.GetValue(new LessonEventSenderOptions());
            var shown = value is null or IReadOnlyList<string> ? "" : $"`{Convert.ToString(value, CultureInfo.InvariantCulture)}` ";
            Assert.Contains($"\n| `{option.Name}` | {shown}", page.Text, StringComparison.OrdinalIgnoreCase);
        });
    }

    [Fact]
    public void The_outbox_schema_files_match_the_library()
    {
        Assert.Equal(Schema(SqlDialect.PostgreSql), Read("postgresql.sql"));
        Assert.Equal(Schema(SqlDialect.Sqlite), Read("sqlite.sql"));
        Assert.Equal(Schema(SqlDialect.MySql), Read("mysql.sql"));

        static string Schema(SqlDialect sql) => $"{sql.CreateTable}\n\n"
            + "-- Holds accepted events, so that the outbox can resend them after a restore of the cluster.\n"
            + sql.CreateKeptTable;

        static string Read(string file) => Repository.Read("docs", "samples", "outbox", file).TrimEnd();
    }

    [Fact]
    public void The_CLI_reference_lists_each_command_with_its_subcommands()
    {
        var rows = Repository.Read("docs", "cli.md").Split('\n');
        Assert.All(CommandLine.Create(new NodeHost()).Subcommands.Where(command => !command.Hidden), command =>
        {
            var row = Assert.Single(rows, row => row.StartsWith($"| `{command.Name}` |", StringComparison.Ordinal));
            Assert.All(command.Subcommands.Where(sub => !sub.Hidden), sub => Assert.Contains($"`{sub.Name}`", row, StringComparison.Ordinal));
        });
    }

    /// <summary>Paths and defaults of all settings; null if there is no default or the manual describes it in prose.</summary>
    private static IEnumerable<KeyValuePair<string, string?>> SettingsOf(object options, string path) =>
        options.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance).SelectMany(property => property.GetValue(options) switch
        {
            ApiKeyOptions[] => SettingsOf(new ApiKeyOptions { Name = null! }, $"{path}{property.Name}:0:"),
            TimeSpan span => [new(path + property.Name, span.ToString("c", CultureInfo.InvariantCulture))],
            bool isOn => [new(path + property.Name, isOn ? "true" : "false")],
            string or int or Enum => [new(path + property.Name, $"{property.GetValue(options)}")],
            null or Array => [new(path + property.Name, null)],
            var section => SettingsOf(section, $"{path}{property.Name}:"),
        });

    [GeneratedRegex(@"^(src|tests|bench|docs|docker|hocon|monitoring|\.ci)/[\w./-]*$")]
    private static partial Regex InRepository();

    [GeneratedRegex(@"^Webhook\.(Cli|Cluster|Delivery|Domain|Messages|Outbox|Persistence)(\.\w+)*$")]
    private static partial Regex FullName();

    [GeneratedRegex(@"(?<=webhook-)[\d.]+(?=-(linux|osx|win)-)|(?<=Webhook\.Outbox --version )[\d.]+")]
    private static partial Regex NamedVersion();

    [GeneratedRegex("^([A-Z][a-z]+){2,}$")]
    private static partial Regex ClassName();

    [GeneratedRegex(@"\b(Http|Remoting|Cluster|Persistence|Secrets|Delivery|Mail|Dashboard|SignIn|ApiKeys)(:\w+)+")]
    private static partial Regex Setting();
}

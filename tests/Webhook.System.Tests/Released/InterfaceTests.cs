using System.Collections.Concurrent;
using System.CommandLine;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using Webhook.Cli;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Hosting.Options;
using Webhook.Messages.Serialization;

namespace Webhook.Tests.Released;

/// <summary>The interfaces and formats of the previous release still work. Additions are allowed.</summary>
[Trait("Category", "Gate")]
public sealed class InterfaceTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Every_released_route_field_and_value_of_the_HTTP_API_is_still_described()
    {
        var today = OpenApiFacts.Of(await shared.Node.GetAsync("/openapi/v1.json"));
        var released = OpenApiFacts.Of(ReleasedState.Previous.ReadJson("openapi.json.gz"));
        Assert.Contains("GET /v1/subscriptions/{id} answers 200 retry.due_at", released);
        Assert.Empty(released.Except(today));
    }

    [Fact]
    public void Every_released_command_still_takes_its_arguments_and_options()
    {
        var today = Leaves([CommandLine.Create(new NodeHost())], "").ToDictionary(c => c.Path, c => c.Commands);
        Assert.All(ReleasedState.Previous.Lines("commands.txt").Select(line => line.Split(" :: ")), released =>
        {
            var commands = Assert.Contains(released[0], today);
            var options = commands.SelectMany(c => c.Options).SelectMany(o => o.Aliases.Append(o.Name));
            Assert.Empty(released[1].Split(' ').Except(options));
            // "event send <file> [options]"; what stands behind the options is no argument of the command's own.
            var arguments = released[2].Split(" [options]")[0].Split(' ').Where(word => word.Contains('<', StringComparison.Ordinal)).ToList();
            var current = commands[^1].Arguments;
            Assert.Equal(arguments.Select(word => word.Trim('[', '<', '>', '.', ']')), current.Take(arguments.Count).Select(a => a.Name));
            Assert.All(
                current.Take(arguments.Count).Where((_, i) => arguments[i].StartsWith('[')),
                optional => Assert.Equal(0, optional.Arity.MinimumNumberOfValues));
            Assert.All(current.Skip(arguments.Count), added => Assert.Equal(0, added.Arity.MinimumNumberOfValues));
        });
    }

    [Fact]
    public void Every_released_setting_is_still_read()
    {
        var settings = ReleasedState.Previous.Lines("settings.txt")
            .Select(line => line.Split('=', 2))
            .ToLookup(
                words => words.Length == 2,
                words => KeyValuePair.Create($"Webhook:{words[0]}", words.ElementAtOrDefault(1)));
        Assert.Empty(Read(settings[true]).Errors);
        // Those without an example want a file or exclude another: they are known by their names.
        Assert.All(
            settings[false],
            setting => Assert.DoesNotContain(
                Read([KeyValuePair.Create(setting.Key, (string?)"")]).Errors,
                fault => fault.Contains("is unknown", StringComparison.Ordinal)));

        static OptionsResult Read(IEnumerable<KeyValuePair<string, string?>> given) =>
            OptionsReader.Read(new ConfigurationBuilder().AddInMemoryCollection(given).Build());
    }

    [Fact]
    public void Every_released_metric_is_still_measured()
    {
        // Those of the shared node. Nodes that other tests are starting publish theirs on other threads.
        var today = new ConcurrentBag<string>();
        using (var listener = new MeterListener { InstrumentPublished = (instrument, _) => today.Add(PrometheusLineOf(instrument)) })
        {
            listener.Start();
        }

        Assert.Empty(ReleasedState.Previous.Lines("metrics.txt").Except(today));
    }

    [Fact]
    public void Every_format_that_the_previous_release_writes_is_still_read() =>
        Assert.All(ReleasedState.Previous.Lines("formats.sha256").Select(line => line.Split("  ")), format =>
        {
            // "journal/ea1-news.golden"
            var (folder, manifest) = (Path.GetDirectoryName(format[1]), Path.GetFileNameWithoutExtension(format[1]).Split('-')[0]);
            var golden = File.ReadAllBytes(Repository.PathOf("tests", "Webhook.Tests", "Golden", format[1]));
            Assert.Equal(format[0], Convert.ToHexStringLower(SHA256.HashData(golden)));
            Assert.NotNull((folder switch
            {
                "journal" => JournalRecords.Table,
                "cluster" => ClusterRecords.Table,
                _ => MessagesSerializer.Table
            }).Read(golden, manifest));
        });

    /// <summary>Commands that do something, each with those above it.</summary>
    private static IEnumerable<(string Path, IReadOnlyList<Command> Commands)> Leaves(
        IReadOnlyList<Command> commands, string path) =>
        commands[^1].Subcommands.SelectMany(sub => Leaves([.. commands, sub], $"{path} {sub.Name}"))
            .Concat(commands is [_, .., { Action: not null }] ? [(path.Trim(), commands)] : []);

    /// <summary>Name and type as the exporter writes them.</summary>
    private static string PrometheusLineOf(Instrument instrument)
    {
        var kind = instrument.GetType().Name;
        var type = kind is "Counter`1" or "ObservableCounter`1" ? "counter" : kind.StartsWith("Histogram", StringComparison.Ordinal) ? "histogram" : "gauge";
        return $"{instrument.Name.Replace('.', '_')}{(instrument.Unit == "s" ? "_seconds" : "")}{(type == "counter" ? "_total" : "")} {type}";
    }
}

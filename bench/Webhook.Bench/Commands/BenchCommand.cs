using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Bench.Scenarios;
using Webhook.Harness.CommandLine;

namespace Webhook.Bench.Commands;

internal static class BenchCommand
{
    /// <summary>The <c>memory</c> scenario needs one for its full queue, one to warm up, and one to measure.</summary>
    private const int MinGrownSubscriptions = 3;

    /// <summary>The scenarios for a grown platform, in the order in which they run: the first needs idle subscriptions.</summary>
    private static readonly string[] GrownScenarios = ["memory", "lookup", "steady", "restart", "retention"];

    public static RootCommand Create()
    {
        var scenario = new Argument<string[]>("scenario")
        {
            Description = "One of the scenarios below; several with --grown",
            HelpName = "scenario",
            Arity = ArgumentArity.OneOrMore,
        };
        scenario.AcceptOnlyFromAmong([.. AllScenarios.List.Select(s => s.Name)]);
        var database = Option(
            "--database", "name", "PostgreSql, Sqlite, or MariaDb (failover, --grown)", DatabaseKind.PostgreSql);
        var nodes = Option("--nodes", "count", "Cluster size", 1).Within(1);
        var customers = Option<CustomerKind[]>(
            "--customer", "kinds", "A kind from below, or several to compare", [CustomerKind.Typical]);
        customers.Arity = ArgumentArity.OneOrMore;
        var production = new Option<bool>("--production") { Description = "Use TLS, API keys and a secrets certificate" };
        var errorPage = new Option<bool>("--error-page") { Description = "Failing endpoints return an HTML page" };
        var rounds = Option("--rounds", "count", "Rounds to measure", 5).Within(1);
        var events = Option<long?>("--events", "count", "Events per round (steady: per warm-up load)").Within(1);
        var subscriptions = Option<long?>("--subscriptions", "count", "Number of subscriptions").Within(1);
        var grown = Option<long?>("--grown", "events", "First add a history with this many recent events").Within(1_000);
        var inFlight = Option<int?>("--in-flight", "count", "Events awaiting a receipt (many and its variants)")
            .Within(1, SenderRole.InFlightAtMost);
        var rates = Option("--rate", "rates", "steady: events a second", BenchSettings.DefaultRates);
        rates.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => !int.TryParse(token.Value, out var rate) || rate < 1))
            {
                result.AddError("--rate: expected whole numbers of 1 or more, such as --rate 50 500.");
            }
        });
        var transports = Option("--transport", "names", "steady: Remoting, Http or HttpSingle", BenchSettings.DefaultTransports);
        var seconds = Option("--seconds", "seconds", "steady, restart: duration of each load", BenchSettings.DefaultSeconds)
            .Within(1);
        var minutes = Option<int?>("--minutes", "count", "many, its variants, distant: one load, from a restart").Within(1, 120);
        var heap = Option<int?>("--heap", "MiB", "The nodes' heap limit; 1536 in a 2 GiB container").Within(256);
        var faults = Option<string[]>("--fault", "names", "failover: the faults to measure; all by default");
        faults.AcceptOnlyFromAmong([.. Failover.FaultNames]);
        var waiting = Option<long?>("--waiting", "count", "failover: add subscriptions that are waiting for a retry").Within(1);
        var settings = Option<string[]>("--setting", "setting", "A node setting, as --Webhook:Name=value; repeatable");
        settings.AllowMultipleArgumentsPerToken = false;
        var program = Option<FileInfo>("--program", "file", "An unpacked archive's webhook, or a Webhook.Cluster.dll")
            .AcceptExistingOnly();
        var output = Option<string?>("--output", "file", "Save every round's figures as JSON");
        var root = new RootCommand("Measures the throughput, latency and cost of a cluster on this machine.")
        {
            scenario, database, nodes, customers, production, errorPage, rounds, events, subscriptions, grown, inFlight, rates,
            transports, seconds, minutes, heap, faults, waiting, settings, program, output,
        };
        root.Validators.Add(result =>
        {
            var names = result.GetResult(scenario)?.Tokens.Select(token => token.Value).ToList() ?? [];
            var count = result.GetResult(subscriptions)?.Tokens is [var token] ? token.Value : null;
            if (FindGrownError(names, result.GetResult(grown) is not null, count) is { } error)
            {
                result.AddError(error);
            }

            var scenarios = AllScenarios.List.Where(s => names.Contains(s.Name)).ToList();
            var other = scenarios.Find(s => s is not ThroughputScenario);
            var isSustained = result.GetResult(minutes) is not null;
            if (isSustained && other is not null)
            {
                result.AddError($"--minutes: {other.Name} has no sustained load. Use a scenario such as many or distant.");
            }

            if (result.GetResult(customers)?.Tokens.Count > 1 && (isSustained || other is not null))
            {
                result.AddError("--customer: to compare kinds, use a scenario such as many or distant, without --minutes.");
            }

            var databaseName = result.GetResult(database)?.Tokens is [var name] ? name.Value : null;
            if (result.GetResult(production) is { Implicit: false } && FindProductionError(scenarios, databaseName) is { } reason)
            {
                result.AddError(reason);
            }
        });
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithScenarios((HelpAction)help.Action!);
        root.SetAction((parsed, cancellation) =>
        {
            var names = parsed.GetRequiredValue(scenario).Distinct().OrderBy(name => Array.IndexOf(GrownScenarios, name))
                .ToList();
            var grownSubscriptions = parsed.GetValue(grown) is { } size
                ? Math.Max(MinGrownSubscriptions, size / HistoryShape.EventsPerCustomer)
                : default(long?);
            var chosen = new BenchSettings(
                string.Join(' ', names), parsed.GetValue(database), parsed.GetValue(nodes), parsed.GetValue(rounds),
                parsed.GetValue(events), parsed.GetValue(subscriptions) ?? grownSubscriptions, parsed.GetValue(inFlight),
                parsed.GetValue(output), parsed.GetValue(settings) ?? [])
            {
                Customers = [.. parsed.GetRequiredValue(customers).Distinct()],
                Production = parsed.GetValue(production),
                ErrorPage = parsed.GetValue(errorPage),
                Grown = parsed.GetValue(grown),
                Rates = parsed.GetRequiredValue(rates),
                Transports = parsed.GetRequiredValue(transports),
                Seconds = parsed.GetValue(seconds),
                Minutes = parsed.GetValue(minutes),
                Heap = parsed.GetValue(heap),
                Faults = parsed.GetValue(faults) ?? [],
                Waiting = parsed.GetValue(waiting),
                Program = parsed.GetValue(program)?.FullName,
            };
            var scenarios = names.ConvertAll(name => AllScenarios.List.Single(s => s.Name == name));
            if (chosen.Minutes is not null)
            {
                var sustained = new Sustained((ThroughputScenario)scenarios[0], TimeSpan.FromMinutes(1));
                return BenchRun.RunAsync(sustained, chosen with { Rounds = 1 }, cancellation);
            }

            if (chosen.Customers.Count > 1)
            {
                return BenchRun.RunAsync(new CustomerComparison((ThroughputScenario)scenarios[0]), chosen, cancellation);
            }

            return BenchRun.RunAsync(scenarios, chosen, cancellation);
        });
        return root;
    }

    private static string? FindProductionError(List<Scenario> scenarios, string? database)
    {
        if (Enum.TryParse<DatabaseKind>(database, ignoreCase: true, out var kind) && kind != DatabaseKind.PostgreSql)
        {
            return "--production needs --database PostgreSql.";
        }

        return scenarios.Find(s => s is Failover or FromRelay or WaitingRows) is { } other
            ? $"--production: the senders of {other.Name} have no credentials. Use a scenario such as many or steady."
            : null;
    }

    private static string? FindGrownError(List<string> scenarios, bool isGrown, string? subscriptions)
    {
        if (!isGrown)
        {
            return scenarios.Count > 1 ? "Only --grown can run several scenarios. Name one scenario." : null;
        }

        if (scenarios.Except(GrownScenarios).FirstOrDefault() is { } other)
        {
            return $"--grown: {other} cannot run on a grown platform. Use {string.Join(", ", GrownScenarios)}.";
        }

        return long.TryParse(subscriptions, out var count) && count < MinGrownSubscriptions
            ? $"--grown needs at least {MinGrownSubscriptions} subscriptions."
            : null;
    }

    /// <summary>Without a <paramref name="valueName"/>, the help would list all allowed values in its first column.</summary>
    private static Option<T> Option<T>(string name, string valueName, string description) =>
        new(name) { HelpName = valueName, Description = description, AllowMultipleArgumentsPerToken = typeof(T).IsArray };

    private static Option<T> Option<T>(string name, string valueName, string description, T defaultValue)
    {
        var option = Option<T>(name, valueName, description);
        option.DefaultValueFactory = _ => defaultValue;
        return option;
    }

    private sealed class HelpWithScenarios(HelpAction standard) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            var exitCode = standard.Invoke(parseResult);
            var output = parseResult.InvocationConfiguration.Output;
            var width = AllScenarios.List.Max(scenario => scenario.Name.Length);
            output.WriteLine("Scenarios:");
            foreach (var scenario in AllScenarios.List)
            {
                output.WriteLine($"  {scenario.Name.PadRight(width)}  {scenario.Description}");
            }

            output.WriteLine();
            output.WriteLine("Customers:");
            output.WriteLine($"  {string.Join(", ", Enum.GetNames<CustomerKind>())}");
            output.WriteLine();
            output.WriteLine("Faults:");
            foreach (var names in Failover.FaultNames.Chunk(3))
            {
                output.WriteLine($"  {string.Join(", ", names)}");
            }

            return exitCode;
        }
    }
}

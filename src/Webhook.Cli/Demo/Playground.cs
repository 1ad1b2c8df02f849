using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Cli.Demo;

/// <summary><c>--keep-running</c>: keeps sending lessons to the sample customers, some of which have problems.</summary>
internal sealed class Playground(DemoStage stage)
{
    private const string Down = "sample-hotels";
    private const string Unauthorized = "sample-insurance";
    private const string Flaky = "sample-telecom";
    private const string Picky = "sample-pharmacy";
    private const string Slow = "sample-railways";
    private const string Paused = "sample-museum";
    private const string WithCourses = "sample-college";

    /// <summary>A customer with the three subscriptions in <see cref="Named"/>.</summary>
    private const string WithSeveral = "sample-freight";

    /// <summary>How many lessons all customers get for each course event of <see cref="WithCourses"/>.</summary>
    private const int LessonsPerCourseEvent = 25;

    /// <summary>Limits memory while no node is running. Further events are skipped.</summary>
    private const int MaxAwaitingReceipt = 500;

    private static readonly string[] Troubled = [Down, Unauthorized, Flaky, Picky, Slow, Paused];

    /// <summary>These customers get the first lessons, so that there is something to see right away.</summary>
    private static readonly string[] First = [.. Troubled, WithSeveral];

    private static readonly (string Id, string Name)[] Named =
    [
        (WithSeveral, "HR system"),
        ($"{WithSeveral}.test", "Test system"),
        ($"{WithSeveral}.warehouse", "Data warehouse"),
    ];

    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Longer than the average time between a customer's events, and shorter than the delivery timeout.</summary>
    private static readonly TimeSpan SlowResponse = TimeSpan.FromSeconds(12);

    /// <summary>Leaves time to look at the cluster without the node.</summary>
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(15);

    /// <summary>Runs until <paramref name="stop"/> is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await PrepareAsync(stop);
            var portalLink = await CreateLinkAsync(Unauthorized, stop);
            var namedLink = await CreateLinkAsync(Named[0].Id, stop);
            stage.Log.PrintBlock(() => PrintGuide(portalLink, namedLink));
            await await Task.WhenAny([SendAsync(stop), .. stage.Cluster.Nodes.Select(node => SuperviseAsync(node, stop))]);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // Ctrl+C also reaches the nodes, so any request may have failed.
        }
    }

    /// <summary>A shell function that runs this program against <paramref name="url"/>, without building it again.</summary>
    private static string DefineCommand(Uri url)
    {
        var isSelfContained = RuntimeEnvironment.GetRuntimeDirectory() == AppContext.BaseDirectory;
        var path = (isSelfContained ? Environment.ProcessPath! : Assembly.GetEntryAssembly()!.Location)
            .Replace("'", OperatingSystem.IsWindows() ? "''" : @"'\''", StringComparison.Ordinal);
        var command = $"{(isSelfContained ? "" : "dotnet ")}'{path}' --url {url.GetLeftPart(UriPartial.Authority)}";
        return OperatingSystem.IsWindows() ? $"function webhook {{ & {command} @args }}" : $"webhook() {{ {command} \"$@\"; }}";
    }

    private static async Task<int> RefuseSafetyLessonsAsync(HttpContext context)
    {
        using var body = await JsonDocument.ParseAsync(context.Request.Body, cancellationToken: context.RequestAborted);
        return body.RootElement is { ValueKind: JsonValueKind.Object } root
            && root.TryGetProperty("lesson", out var lesson) && lesson.ToString().Contains("Safe", StringComparison.Ordinal)
            ? StatusCodes.Status422UnprocessableEntity
            : StatusCodes.Status200OK;
    }

    private static IEnumerable<string> SubscriptionsOf(string customer) =>
        customer == WithSeveral ? Named.Select(subscription => subscription.Id) : [customer];

    private async Task<string> CreateLinkAsync(string id, CancellationToken stop)
    {
        var created = await stage.Cluster.RequestAsync(
            api => api.PostAsync($"{ApiPath.ForSubscription(id)}/link"), stop, stage.Cluster.PortalNode);
        return created.GetProperty("link").GetString()!;
    }

    private async Task PrepareAsync(CancellationToken stop)
    {
        await stage.SubscribeAsync(SampleCustomers.All.SelectMany(SubscriptionsOf), stop);
        foreach (var (id, name) in Named)
        {
            var named = new { customer = WithSeveral, name };
            await stage.Cluster.RequestAsync(api => api.PutAsync(ApiPath.ForSubscription(id), named), stop);
        }

        var settings = new { event_types = SampleCatalog.Types.Append(EventType.Lesson) };
        await stage.Cluster.RequestAsync(api => api.PutAsync(ApiPath.ForSubscription(WithCourses), settings), stop);
        await stage.PostAsync(Paused, "pause", null, stop);
        stage.Endpoint.RespondWith(Down, _ => StatusCodes.Status503ServiceUnavailable);
        stage.Endpoint.Handle(Unauthorized, context => Task.FromResult(
            context.Request.Headers.Authorization.ToString() is "" or DemoStage.Authorization
                ? StatusCodes.Status401Unauthorized
                : StatusCodes.Status200OK));
        stage.Endpoint.RespondWith(
            Flaky, _ => (int)stage.Log.Elapsed.TotalMinutes % 2 == 0 ? StatusCodes.Status502BadGateway : StatusCodes.Status200OK);
        stage.Endpoint.Handle(Picky, RefuseSafetyLessonsAsync);
        stage.Endpoint.Handle(Slow, async context =>
        {
            await Task.Delay(SlowResponse, context.RequestAborted);
            return StatusCodes.Status200OK;
        });
    }

    private void PrintGuide(string portalLink, string namedLink)
    {
        var nodes = stage.Cluster.Nodes;
        Console.WriteLine($"The demo keeps running, and {SampleCustomers.All.Count} sample customers are getting lessons.");
        Console.WriteLine($"{WithCourses} has also selected the course events from the catalog of event types.");
        Console.WriteLine();
        TextLayout.PrintFields([("  Dashboard", $"{nodes[0].Url}"), ("  Customer portal", portalLink)]);
        Console.WriteLine();
        Console.WriteLine($"{WithSeveral} has three named subscriptions, and can pause each in its portal:");
        Console.WriteLine();
        TextLayout.PrintFields([($"  {Named[0].Name}", namedLink)]);
        Console.WriteLine();
        Console.WriteLine("Some customers have problems:");
        Console.WriteLine();
        TextLayout.PrintFields(
        [
            ($"  {Down}", "is down (HTTP 503)"),
            ($"  {Unauthorized}", "has an expired token (HTTP 401); enter any new token in the portal to fix it"),
            ($"  {Flaky}", "fails every other minute (HTTP 502)"),
            ($"  {Picky}", "refuses the safety lessons (HTTP 422), which get parked"),
            ($"  {Slow}", $"takes {SlowResponse.TotalSeconds} s to respond, and falls behind"),
            ($"  {Paused}", "is paused"),
        ]);
        Console.WriteLine();
        Console.WriteLine("Try these commands in another terminal:");
        Console.WriteLine();
        Console.WriteLine($"  {DefineCommand(nodes[0].Url)}");
        Console.WriteLine("  webhook subscription list");
        Console.WriteLine($"  webhook subscription list --customer {WithSeveral}");
        Console.WriteLine($"  webhook subscription show {Down}");
        Console.WriteLine($"  webhook subscription attempts {Flaky} --follow");
        Console.WriteLine($"  webhook event list {WithCourses}");
        Console.WriteLine($"  webhook subscription resume {Paused}");
        if (nodes is [_, _, var third])
        {
            Console.WriteLine();
            Console.WriteLine($"Crash {third.Name} or stop it gracefully, and watch the Cluster page:");
            Console.WriteLine();
            Console.WriteLine($"  {(OperatingSystem.IsWindows() ? "Stop-Process" : "kill -9")} {third.ProcessId}");
            Console.WriteLine($"  webhook cluster leave -a {third.Address}");
        }

        Console.WriteLine();
        Console.WriteLine("Press Ctrl+C to stop the demo and delete its data.");
    }

    private async Task SendAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(SendInterval);
        List<Task> receipts = [];
        for (var sent = 0; await timer.WaitForNextTickAsync(stop); sent++)
        {
            var customer = sent < First.Length * 2
                ? First[sent % First.Length]
                : SampleCustomers.All[Random.Shared.Next(SampleCustomers.All.Count)];
            receipts.RemoveAll(receipt => receipt.IsCompleted);
            if (receipts.Count < MaxAwaitingReceipt)
            {
                // Nodes copy no event, so the sender sends it to each of the customer's subscriptions.
                var lesson = SampleCustomers.CreateEvent(customer, $"event-{sent + 1}");
                receipts.AddRange(SubscriptionsOf(customer)
                    .Select(id => stage.Sender.SendUntrackedAsync(lesson with { SubscriptionId = id }, stop)));
                if (Math.DivRem(sent, LessonsPerCourseEvent) is (var number, 0))
                {
                    var type = SampleCatalog.Types[number % SampleCatalog.Types.Count];
                    var typed = SampleCatalog.CreateEvent(WithCourses, $"course-event-{number + 1}", type);
                    receipts.Add(stage.Sender.SendUntrackedAsync(typed, stop));
                }
            }
        }
    }

    /// <summary>Restarts the node whenever it has exited, as a process supervisor would.</summary>
    private async Task SuperviseAsync(DemoNode node, CancellationToken stop)
    {
        while (true)
        {
            await node.WaitForExitAsync(stop);
            stage.Log.Print(
                "cluster", $"{node.Name} has exited, and will restart {RestartDelay.TotalSeconds} s after its removal", "cyan");
            while (await IsMemberAsync(node, stop))
            {
                await Task.Delay(TimeSpan.FromSeconds(1), stop);
            }

            await Task.Delay(RestartDelay, stop);
            node.Start();
            stage.Log.Print("cluster", $"{node.Name} is starting as process {node.ProcessId}", "cyan");
        }
    }

    private async Task<bool> IsMemberAsync(DemoNode node, CancellationToken stop)
    {
        try
        {
            return await stage.Cluster.FindMemberAsync(node, stop) is not null;
        }
        catch (DemoException)
        {
            // No node is left to ask.
            return false;
        }
    }
}

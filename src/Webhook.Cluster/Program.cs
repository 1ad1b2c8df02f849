using Webhook.Cli;
using Webhook.Cli.Demo;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Hosting.Installation;

ProcessExit.OnUnhandledException();
LoopbackBypass.Install();
if (args is [DemoNode.Command, .. var settings])
{
    DemoNode.ExitWithDemo();
    return await Node.RunAsync(settings, argumentsOnly: true);
}

if (Console.IsInputRedirected)
{
    // Read piped secrets as UTF-8, or by their byte order mark. Windows would use the console's code page.
    Console.SetIn(new StreamReader(Console.OpenStandardInput()));
}

if (args is [InstallSteps.Command, .. var step])
{
    return await InstallSteps.RunAsync(step);
}

return CommandLine.StartsNode(args)
    ? await Node.RunAsync(args)
    : await CommandLine.RunAsync(args, new NodeHost());

using System.Net;
using System.Runtime.CompilerServices;

namespace Webhook.Tests;

/// <summary>Keeps the variables of a developer's shell away from the tests and from the processes that they start.</summary>
internal static class TestEnvironment
{
    /// <summary>Inherited settings would change results, and could point a test at a real cluster or database.</summary>
    private static readonly string[] SettingPrefixes = ["Webhook", "Logging__", "Kestrel__", "ASPNETCORE_", "OTEL_", "PG"];

    [ModuleInitializer]
    internal static void Isolate()
    {
        var names = Environment.GetEnvironmentVariables().Keys.Cast<string>().ToList();
        names.FindAll(IsSetting).ForEach(Remove);

        // Windows and macOS can have a proxy without any variable.
        HttpClient.DefaultProxy = new WebProxy();
        var proxies = names.FindAll(name => name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase));
        if (!TestRun.IsSystemProject)
        {
            proxies.ForEach(Remove);
        }
        else if (proxies.Count > 0)
        {
            // System tests download packages, so their processes still need the proxy.
            var exempt = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
            Environment.SetEnvironmentVariable("no_proxy", $"localhost,127.0.0.1,::1,{exempt}".TrimEnd(','));
        }
    }

    private static bool IsSetting(string name) =>
        SettingPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private static void Remove(string name) => Environment.SetEnvironmentVariable(name, null);
}

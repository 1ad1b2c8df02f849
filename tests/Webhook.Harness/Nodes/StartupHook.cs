using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

/// <summary>
/// With this assembly in <c>DOTNET_STARTUP_HOOKS</c>, a node or relay gets a background service that throws a
/// <see cref="SocketException"/> once the file named by <c>CRASH_FILE</c> exists. The runtime requires this class's name.
/// </summary>
[SuppressMessage("Performance", "CA1812", Justification = "The runtime calls it.")]
internal sealed class StartupHook : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    public static void Initialize() => DiagnosticListener.AllListeners.Subscribe(new StartupHook());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
        {
            value.Subscribe(this);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "HostBuilding", Value: IHostBuilder host })
        {
            // The service starts first, so that it can crash while the others are starting.
            host.ConfigureServices((_, services) =>
                services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(_ => new CrashingService())));
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private sealed class CrashingService : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (!File.Exists(Environment.GetEnvironmentVariable("CRASH_FILE")))
            {
                await Task.Delay(50, stoppingToken);
            }

            throw new SocketException((int)SocketError.ConnectionReset, "Planted crash");
        }
    }
}

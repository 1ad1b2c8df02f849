using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Mime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Webhook.Bench.Measuring;
using Webhook.Harness.Nodes;

namespace Webhook.Bench.Processes;

/// <summary>
/// The customers' endpoints: a bare HTTP server that notes when each event arrived. Prints its ports for HTTP and HTTPS; a line
/// on the input ends it.
/// </summary>
internal static class EndpointRole
{
    public const string Name = "endpoint";
    private static readonly TimeSpan Distance = TimeSpan.FromMilliseconds(100);

    public static Command Create()
    {
        var arrivals = new Option<string>("--arrivals") { Required = true };
        var failures = new Option<string>("--failures") { Required = true };
        var certificate = new Option<string>("--certificate") { Required = true };
        var errorPage = new Option<bool>("--error-page");
        var hosts = new Option<long>("--hosts");
        var command = new Command(Name, "The endpoint process that a run starts")
        {
            arrivals, failures, certificate, errorPage, hosts,
        };
        command.Hidden = true;
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetRequiredValue(arrivals), parsed.GetRequiredValue(failures), parsed.GetRequiredValue(certificate),
            parsed.GetValue(errorPage), parsed.GetValue(hosts)));
        return command;
    }

    private static async Task<int> RunAsync(
        string arrivalsPath, string failuresPath, string certificatePath, bool hasErrorPage, long hosts)
    {
        using var arrivals = TimesFile.Open(arrivalsPath);
        using var failures = TimesFile.Open(failuresPath);
        using var certificate = EndpointHosts.CreateRootCertificate();
        await File.WriteAllTextAsync(certificatePath, certificate.ExportCertificatePem());
        var (port, securePort) = (Ports.Free(), Ports.Free());
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, port);
            kestrel.Listen(IPAddress.Parse("127.0.0.2"), port);
            kestrel.Listen(IPAddress.Loopback, securePort, listen => listen.UseHttps(certificate));
            for (var host = 0; host < hosts; host++)
            {
                var address = EndpointHosts.AddressOf(host);
                var tls = EndpointHosts.CreateTlsOptions(address, certificate);
                kestrel.Listen(address, securePort, listen => listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => ValueTask.FromResult(tls),
                }));
            }
        });
        await using var app = builder.Build();
        app.Run(context => AnswerAsync(context, arrivals, failures, hasErrorPage));
        await app.StartAsync();
        Console.WriteLine($"{port} {securePort}");
        await Console.In.ReadLineAsync();
        return 0;
    }

    private static async Task AnswerAsync(HttpContext context, TimesFile arrivals, TimesFile failures, bool hasErrorPage)
    {
        await context.Request.BodyReader.CopyToAsync(Stream.Null);
        switch (context.Request.Path.Value)
        {
            case EndpointPaths.Hanging:
                await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return;
            case EndpointPaths.Token:
                await WriteAsync(context.Response, MediaTypeNames.Application.Json, EndpointBodies.Token());
                return;
            case EndpointPaths.Gated when !arrivals.IsOpen:
                Note(context, failures);
                context.Response.StatusCode = StatusCodes.Status500InternalServerError;
                if (hasErrorPage)
                {
                    await WriteAsync(context.Response, MediaTypeNames.Text.Html, EndpointBodies.ErrorPage());
                }

                return;
            case EndpointPaths.Plain:
                break;
            case EndpointPaths.Closing:
                Note(context, arrivals);
                context.Response.Headers.Connection = "close";
                break;
            case EndpointPaths.Distant:
                await Task.Delay(Distance);
                Note(context, arrivals);
                break;
            case EndpointPaths.Slow:
                await Task.Delay(2 * Distance);
                Note(context, arrivals);
                break;
            default:
                Note(context, arrivals);
                break;
        }

        await WriteAsync(context.Response, MediaTypeNames.Application.Json, EndpointBodies.Success());
    }

    private static Task WriteAsync(HttpResponse response, string contentType, string asciiBody)
    {
        response.ContentType = contentType;
        response.ContentLength = asciiBody.Length;
        return response.WriteAsync(asciiBody);
    }

    private static void Note(HttpContext context, TimesFile times)
    {
        if (EventIds.Number(context.Request.Headers["webhook-id"].ToString()) is { } number)
        {
            times.Note(number, Stopwatch.GetTimestamp());
        }
    }
}

using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Microsoft.Extensions.Logging;
using Webhook.Messages.Serialization;

namespace Webhook.Messages;

/// <summary>Creates the sender's actor system, which runs only remoting and a cluster client.</summary>
internal static class SenderSystem
{
    /// <summary>The name of the cluster's actor system, which is part of every node's address.</summary>
    public const string ClusterName = "webhook";

    /// <exception cref="ArgumentException">The configured host name and port cannot be bound.</exception>
    public static ActorSystem Create(LessonEventSenderOptions options, ILogger logger)
    {
        var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(CreateConfig(options)));
        var tls = options.Tls is { } files ? ClusterTls.Load(files.CertificatePath, files.Password, files.AuthorityPath) : null;
        if (tls is not null)
        {
            setup = setup.And(tls.ToSetup());
        }

        try
        {
            var system = ActorSystem.Create("webhook-sender", setup);
            if (tls is not null)
            {
                // The system keeps the certificate that it started with.
                system.RegisterOnTermination(new CertificateReminder(tls.EndsAt, logger, TimeProvider.System).Dispose);
            }

            return system;
        }
        catch (Exception e) when (FindCause<KeyNotFoundException>(e) is not null)
        {
            // Remoting throws this if the name has no address of its family.
            var problem = RemotingNames.DescribeMissingFamily(
                options.HostName, options.ResolveToIPv6, nameof(options.ResolveToIPv6));
            throw new ArgumentException($"HostName {problem}", nameof(options));
        }
        catch (Exception e) when (FindCause<SocketException>(e) is { } error)
        {
            var (option, remedy) = error.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied
                ? ($"Port is {options.Port}", "Use a free port, or 0 to pick one automatically")
                : ($"HostName is {options.HostName}", "Use a local address; set PublicHostName if nodes use a different one");
            // No inner exception: Akka wraps the socket error in several layers that add nothing.
            throw new ArgumentException(
                $"{option}, but this process cannot listen there ({error.Message}). {remedy}.", nameof(options));
        }
    }

    /// <summary>Validates the contact points and returns the paths of their receptionists.</summary>
    /// <exception cref="ArgumentException">A contact point or the reply address is invalid.</exception>
    public static IEnumerable<ActorPath> Receptionists(LessonEventSenderOptions options)
    {
        var contactPoints = options.ContactPoints;
        var protocol = options.Tls is null ? "akka.tcp" : "akka.ssl.tcp";
        if (contactPoints.Count == 0)
        {
            throw new ArgumentException(
                "ContactPoints is empty. Add at least one node as host:port, or set Url to send over HTTPS.", nameof(options));
        }

        foreach (var point in contactPoints)
        {
            var full = point.Contains("://", StringComparison.Ordinal) ? point : $"{protocol}://{ClusterName}@{point}";
            if (!ActorPath.TryParse($"{full.TrimEnd('/')}/system/receptionist", out var path)
                || path.Address.Port is null
                || path.Address.Protocol != protocol
                || path.Address.System != ClusterName)
            {
                throw new ArgumentException(
                    $"ContactPoints contains the invalid address '{point}'. Use host:port "
                    + $"or {protocol}://{ClusterName}@host:port.",
                    nameof(options));
            }

            if (ReplyAddress.Validate(path.Address.Host, options, Dns.GetHostAddressesAsync) is { } error)
            {
                throw new ArgumentException(error, nameof(options));
            }

            yield return path;
        }
    }

    private static T? FindCause<T>(Exception? failure)
        where T : Exception =>
        failure is null ? null : failure as T ?? FindCause<T>(failure.InnerException);

    private static Config CreateConfig(LessonEventSenderOptions options) =>
        ConfigurationFactory.ParseString($$"""
            akka {
              # ConnectionMonitor logs what matters, and standard output belongs to the host application.
              loglevel = OFF
              stdout-loglevel = OFF
              loggers = []
              actor.provider = remote
              # At the default of 10 ms, ticks cost an idle service 5 % of a core. Only heartbeats and retries need them.
              scheduler.tick-duration = 50ms
              remote.dot-netty.tcp {
                hostname = "{{options.HostName}}"
                port = {{options.Port}}
                enable-ssl = {{(options.Tls is null ? "false" : "true")}}
                public-hostname = "{{options.PublicHostName ?? options.HostName}}"
                dns-use-ipv6 = {{(options.ResolveToIPv6 ? "true" : "false")}}
                # Otherwise a second process can bind the same port, and nodes quarantine the first one.
                tcp-reuse-addr = off
                # A 64 KiB payload with an escaped envelope can exceed the default frame size, and would be dropped.
                maximum-frame-size = 256000b
                send-buffer-size = 512000b
                receive-buffer-size = 512000b
              }
              # Reconnect to a restarted node after one second instead of five.
              remote.retry-gate-closed-for = 1s
              cluster.client {
                establishing-get-contacts-interval = 1s
                refresh-contacts-interval = 10s
                heartbeat-interval = 1s
                # Leaves a silent node within five seconds, so that an event's third retry, after seven, reaches another node.
                acceptable-heartbeat-pause = 3s
                # Buffers events while no node is reachable. Events that overflow the buffer are retried.
                buffer-size = {{Math.Clamp(options.MaxInFlight, 1, 10_000)}}
              }
              # Losing a node must never terminate the host application.
              coordinated-shutdown.exit-clr = off
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              # Remoting runs a coordinated shutdown when an outbound TLS handshake fails, even if the connection merely broke.
              coordinated-shutdown.terminate-actor-system = off
              coordinated-shutdown.run-by-actor-system-terminate = off
            }
            """)
            .WithFallback(MessagesSerializer.Config)
            .WithFallback(ClusterClientReceptionist.DefaultConfig())
            .WithFallback(DistributedPubSub.DefaultConfig());
}

using System.Data.Common;
using System.Net.Sockets;
using System.Security.Cryptography;
using Akka.Remote;
using Microsoft.AspNetCore.Connections;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Explains why a node cannot start when settings are wrong, or a port, a file or the database cannot be used.</summary>
internal static class StartupError
{
    /// <summary>Returns a message that names the setting to check, or null if the exception is unexpected.</summary>
    public static string? Describe(Exception failure)
    {
        Exception? transport = null;
        for (Exception? e = failure; e is not null; e = DatabaseFault.GetInner(e))
        {
            switch (e)
            {
                case InvalidSettingsException settings:
                    return settings.Message;
                case InvalidDataException file:
                    return SettingsFiles.DescribeError(file);
                case RemoteTransportException:
                    transport = e;
                    break;
                case SocketException socket when transport is not null:
                    return "Cannot listen on Webhook:Remoting:HostName and Port: "
                        + $"{FirstSentence(transport.Message)} {socket.Message}.";
                case SocketException socket:
                    return $"Cannot listen on Webhook:Http:Url: {socket.Message}.";
                case DbException database:
                    return "Cannot open the database in Webhook:Persistence:ConnectionString: "
                        + $"{DatabaseFault.Describe(database)}.";
                case UnauthorizedAccessException denied:
                    return $"{denied.Message} Grant access to the user that runs the node. The database path is set by "
                        + "Webhook:Persistence:ConnectionString.";
                case IOException { InnerException: AddressInUseException } taken:
                    return $"Cannot listen on Webhook:Http:Url: {taken.Message}";
                case CryptographicException:
                case FileNotFoundException { FileName: var path } when Path.IsPathFullyQualified(path ?? ""):
                    return $"Cannot load the certificate in Kestrel:Certificates:Default: {e.Message}";
                case IOException file and not (FileNotFoundException or FileLoadException) when file.InnerException is null:
                    return $"{file.Message} If this is the database file or its folder, check "
                        + "Webhook:Persistence:ConnectionString.";
            }
        }

        return null;
    }

    private static string FirstSentence(string text) => text.Split(". ")[0] + ":";
}

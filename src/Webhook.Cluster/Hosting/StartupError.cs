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
        for (Exception? e = failure; e is not null; e = DatabaseFault.InnerOf(e))
        {
            switch (e)
            {
                case WrongSettingsException settings:
                    return settings.Message;
                case InvalidDataException file:
                    return SettingsFiles.DescribeError(file);
                case RemoteTransportException:
                    transport = e;
                    break;
                case SocketException socket when transport is not null:
                    return "Webhook:Remoting:HostName and Port cannot be listened "
                        + $"on: {FirstSentence(transport.Message)} {socket.Message}.";
                case SocketException socket:
                    return $"Webhook:Http:Url cannot be listened on: {socket.Message}.";
                case DbException database:
                    return "Webhook:Persistence:ConnectionString names a database that cannot be "
                        + $"used: {DatabaseFault.TextOf(database)}.";
                case UnauthorizedAccessException denied:
                    return $"{denied.Message} Give the user that runs the node the right to it; the database's file is named by "
                        + "Webhook:Persistence:ConnectionString.";
                case IOException { InnerException: AddressInUseException } taken:
                    return $"Webhook:Http:Url cannot be listened on: {taken.Message}";
                case CryptographicException:
                case FileNotFoundException { FileName: var path } when Path.IsPathFullyQualified(path ?? ""):
                    return $"Kestrel:Certificates:Default names a certificate that cannot be used: {e.Message}";
                case IOException file and not (FileNotFoundException or FileLoadException) when file.InnerException is null:
                    return $"{file.Message} Where this is the database's file or folder, Webhook:Persistence:ConnectionString "
                        + "names it.";
            }
        }

        return null;
    }

    private static string FirstSentence(string text) => text.Split(". ")[0] + ":";
}

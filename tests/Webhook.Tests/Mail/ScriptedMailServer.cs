using System.Net;
using System.Net.Sockets;
using MimeKit;
using Webhook.Cluster.Mail;

namespace Webhook.Tests.Mail;

/// <summary>Gives the SMTP responses of hosted mail services, which a test cannot run.</summary>
internal static class ScriptedMailServer
{
    public const string User = "account-7@example.com";

    /// <summary>Sends one email, which must fail, and returns the exception.</summary>
    /// <param name="verb">The command that fails.</param>
    /// <param name="respond">Returns the response to that command's line.</param>
    /// <param name="password">The client's password.</param>
    /// <param name="closes">Whether the server closes the connection after that response.</param>
    public static async Task<Exception> FailAsync(
        string verb, Func<string, string> respond, string password = "k3Jq9xW2mZ7pL4vB", bool closes = false)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = ServeAsync(listener, verb, respond, closes);
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var failure = await SendAsync(
            new MailOptions { Host = "127.0.0.1", Port = port, Tls = MailTls.None, User = User, Password = password });
        await serving;
        return failure;
    }

    private static async Task<Exception> SendAsync(MailOptions options)
    {
        await using var client = new MailServer(options, "https://webhooks.example.com");
        using var mail = new MimeMessage();
        mail.From.Add(MailboxAddress.Parse("webhooks@example.com"));
        mail.To.Add(MailboxAddress.Parse("customer@example.com"));
        return await Assert.ThrowsAnyAsync<Exception>(() => client.SendAsync(mail, CancellationToken.None));
    }

    private static async Task ServeAsync(TcpListener listener, string verb, Func<string, string> respond, bool closes)
    {
        using var connection = await listener.AcceptTcpClientAsync();
        using var reader = new StreamReader(connection.GetStream());
        await using var writer = new StreamWriter(connection.GetStream()) { NewLine = "\r\n", AutoFlush = true };
        await writer.WriteLineAsync("220 mail.example.com");
        while (await reader.ReadLineAsync() is { } line)
        {
            var command = line.Split(' ')[0];
            await writer.WriteLineAsync(command switch
            {
                _ when command == verb => respond(line),
                "EHLO" => "250-mail.example.com\r\n250 AUTH PLAIN LOGIN",
                "AUTH" => "235 OK",
                _ => "250 OK",
            });
            if (command == "QUIT" || (closes && command == verb))
            {
                return;
            }
        }
    }
}

using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using MimeKit;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Tests.Security;

namespace Webhook.Tests.Mail;

/// <summary>A real SMTP server on loopback that stores the emails it receives in a maildir.</summary>
internal sealed class EximServer : IAsyncDisposable
{
    /// <summary>The user name for SMTP authentication.</summary>
    public const string User = "webhook";

    /// <summary>The user's initial password.</summary>
    public static readonly string Password = PlantedSecrets.ApiKey("mail");

    /// <summary>The account that the daemon runs as. Only that account and root may start it.</summary>
    private static readonly string Owner = Environment.IsPrivilegedProcess ? "Debian-exim" : Environment.UserName;

    private readonly string _folder = Directory.CreateTempSubdirectory("webhook-mail-").FullName;
    private Process? _process;

    public int Port { get; } = Ports.Free();

    /// <summary>The port for implicit TLS.</summary>
    public int TlsPort { get; } = Ports.Free();

    /// <summary>The settings of a node that sends its emails through this server.</summary>
    public string[] NodeSettings =>
    [
        "--Webhook:Http:PublicUrl=https://webhooks.example.com", "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={Port}", "--Webhook:Mail:Tls=none",
        "--Webhook:Mail:From=Platform <webhooks@example.com>",
    ];

    /// <summary>The EHLO name of the most recent client.</summary>
    public async Task<string> GreetingAsync() =>
        Regex.Match((await File.ReadAllLinesAsync(LogFile)).Last(line => line.Contains(" <= ", StringComparison.Ordinal)), @" H=\(?([^ )]+)").Groups[1].Value;

    private string LogFile => Path.Combine(_folder, "log", "main");

    private string LimitFile => Path.Combine(_folder, "limit");

    private string OffersFile => Path.Combine(_folder, "offers");

    private string PasswordFile => Path.Combine(_folder, "password");

    /// <summary>Starts a server. With an <paramref name="authority"/>, it requires TLS and authentication.</summary>
    public static async Task<EximServer> StartAsync(EndpointAuthority? authority = null)
    {
        var server = new EximServer();
        foreach (var part in new[] { "spool", "log", "mails" })
        {
            Directory.CreateDirectory(Path.Combine(server._folder, part));
        }

        if (authority is not null)
        {
            using var certificate = authority.IssueRsa();
            using var key = certificate.GetRSAPrivateKey()!;
            await File.WriteAllTextAsync(
                Path.Combine(server._folder, "server.pem"),
                $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        }

        await server.OfferAsync("STARTTLS", "PLAIN");
        await server.SetPasswordAsync(Password);
        if (Environment.IsPrivilegedProcess)
        {
            await ToolRun.OfAsync("chown", "-R", $"{Owner}:", server._folder);
        }

        var group = await ToolRun.OfAsync("id", "-g", Owner);
        await File.WriteAllTextAsync(Path.Combine(server._folder, "exim.conf"), server.Configuration(authority is not null, group.Trim()));
        await server.RunAsync();
        return server;
    }

    public async Task RunAsync()
    {
        _process = Process.Start("exim4", ["-C", Path.Combine(_folder, "exim.conf"), "-bdf"]);
        await Eventually.TrueAsync(
            async () =>
            {
                using var client = new TcpClient();
                try
                {
                    await client.ConnectAsync("127.0.0.1", Port);
                    return true;
                }
                catch (SocketException) when (!_process!.HasExited)
                {
                    return false;
                }
            },
            "the mail server listens");
    }

    /// <summary>Sets the capabilities to advertise: <c>STARTTLS</c> and authentication mechanisms.</summary>
    public Task OfferAsync(params string[] offers) => File.WriteAllLinesAsync(OffersFile, offers);

    public Task SetPasswordAsync(string password) => File.WriteAllTextAsync(PasswordFile, password);

    /// <summary>Makes the server refuse every recipient with a bare 550, as for an account that is over its limit.</summary>
    public void BlockAccount() => File.WriteAllText(LimitFile, "");

    public void UnblockAccount() => File.Delete(LimitFile);

    public async Task StopAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }

    /// <summary>All emails accepted so far, in order of arrival.</summary>
    public async Task<IReadOnlyList<MimeMessage>> MailsAsync()
    {
        // Exim logs an email before accepting it, and writes it to the maildir shortly afterwards.
        var taken = File.Exists(LogFile) ? (await File.ReadAllLinesAsync(LogFile)).Count(line => line.Contains(" <= ", StringComparison.Ordinal)) : 0;
        var folder = Path.Combine(_folder, "mails", "new");
        await Eventually.TrueAsync(
            () => taken == 0 || (Directory.Exists(folder) && Directory.GetFiles(folder).Length >= taken),
            "what was taken is in the folder");
        return taken == 0 ? [] : [.. Directory.GetFiles(folder).OrderBy(File.GetLastWriteTimeUtc).Select(file => MimeMessage.Load(file))];
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private string Configuration(bool signsIn, string group) => $$"""
        primary_hostname = mail.example.com
        exim_user = {{Owner}}
        exim_group = {{group}}
        spool_directory = {{_folder}}/spool
        log_file_path = {{_folder}}/log/%s
        pid_file_path = {{_folder}}/spool/pid
        local_interfaces = 127.0.0.1
        daemon_smtp_ports = {{Port}} : {{TlsPort}}
        tls_on_connect_ports = {{TlsPort}}
        tls_advertise_hosts = {{(signsIn ? IfOffered("STARTTLS", "*") : "")}}
        {{(signsIn ? $"tls_certificate = {_folder}/server.pem" : "")}}
        deliver_drop_privilege = true
        keep_environment =
        host_lookup =
        acl_smtp_mail = sender
        acl_smtp_rcpt = recipient
        acl_smtp_predata = text
        acl_smtp_data = message

        begin acl
        sender:
          deny message = 550 5.1.1 no such sender
               senders = unknown@example.com
          accept
        recipient:
          deny message = this account has reached its hourly limit
               condition = ${if exists {{{LimitFile}}} }
          {{(signsIn ? "deny message = 530 5.7.0 sign in first\n       !authenticated = *" : "")}}
          deny message = 550 5.1.1 nobody of this name here
               local_parts = unknown
          deny message = relay not permitted
               local_parts = relayed
          deny message = 550 5.1.8 the sender's domain does not exist
               local_parts = bad-sender
          defer message = 450 4.2.0 greylisted
                local_parts = greylisted
          defer message = not now
                local_parts = busy
          defer message = 421 closing the connection
                local_parts = closing
          accept local_parts = stalling
                 delay = 1m
          accept
        text:
          deny message = no text for this one
               condition = ${if match {$recipients} {^late} }
          accept
        message:
          deny message = 554 Message rejected: Email address is not verified.
               condition = ${if match {$recipients} {^unverified} }
          deny message = 554 5.2.2 Mailbox full
               condition = ${if match {$recipients} {^quota} }
          accept

        begin routers
        all:
          driver = accept
          transport = folder

        begin transports
        folder:
          driver = appendfile
          directory = {{_folder}}/mails
          maildir_format

        begin authenticators
        plain:
          driver = plaintext
          public_name = PLAIN
          server_advertise_condition = {{IfOffered("PLAIN", "${if def:tls_in_cipher {yes}}")}}
          server_prompts = :
          server_condition = ${if eq{$auth2:$auth3}{{{User}}:{{TextOf(PasswordFile)}}} }
          server_set_id = $auth2
        oauth:
          driver = plaintext
          public_name = XOAUTH2
          server_advertise_condition = {{IfOffered("XOAUTH2", "yes")}}
          server_prompts = :
          server_condition = no
        """;

    /// <summary>An Exim expansion that yields <paramref name="value"/> only while the capability is advertised.</summary>
    private string IfOffered(string offer, string value) => "${if match {" + TextOf(OffersFile) + "} {" + offer + "} {" + value + "}}";

    /// <summary>An Exim expansion that yields a file's current contents.</summary>
    private static string TextOf(string file) => "${readfile {" + file + "}}";
}

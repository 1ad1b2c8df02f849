using MimeKit;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Mail;

/// <summary>Section <c>Webhook:Mail</c>: the SMTP server for emails to customers. Emails are off unless a host is set.</summary>
public sealed class MailOptions
{
    /// <summary>The SMTP server's host name or IP address; null disables emails.</summary>
    public string? Host { get; set; }

    /// <summary>The SMTP port; null uses the default port for <see cref="Tls"/>.</summary>
    public int? Port { get; set; }

    /// <summary>How the connection is encrypted.</summary>
    public MailTls Tls { get; set; }

    /// <summary>The SMTP user name; null if the server needs no authentication.</summary>
    public string? User { get; set; }

    /// <summary>The user's password.</summary>
    public string? Password { get; set; }

    /// <summary>The sender, as an address or as <c>Name &lt;address&gt;</c>.</summary>
    public string? From { get; set; }

    /// <summary>The maximum number of emails per minute, across all nodes.</summary>
    public int PerMinute { get; set; } = 100;

    /// <summary>Whether emails are enabled.</summary>
    internal bool IsOn => !string.IsNullOrEmpty(Host);

    /// <summary>The port to connect to.</summary>
    internal int EffectivePort => Port ?? Tls switch
    {
        MailTls.StartTls => 587,
        MailTls.Always => 465,
        _ => 25,
    };
}

/// <summary>How the connection to a mail server is encrypted.</summary>
public enum MailTls
{
    /// <summary>Connects in plain text and upgrades with STARTTLS before sending credentials or messages.</summary>
    StartTls,

    /// <summary>Implicit TLS: the connection is encrypted from the start.</summary>
    Always,

    /// <summary>No encryption. Only for a server on this machine or on a trusted network.</summary>
    None,
}

/// <summary>Validates the mail settings. Error messages never include a configured value.</summary>
internal static class MailRules
{
    private const string Section = "Webhook:Mail";

    /// <summary>Returns a validation error for each invalid setting.</summary>
    /// <param name="options">The mail settings.</param>
    /// <param name="publicUrl">The public URL at which customers reach the cluster.</param>
    public static IEnumerable<string> Validate(MailOptions options, string? publicUrl)
    {
        if (!options.IsOn)
        {
            return options is { User: null, Password: null, From: null, Port: null }
                ? []
                : [$"{Section}:Host is missing. Set the SMTP server's host name, or remove the {Section} section."];
        }

        return ValidateServer(options)
            .Concat(
                string.IsNullOrEmpty(publicUrl)
                    ?
                    [
                        "Webhook:Http:PublicUrl is missing. Links in customer emails need it. Set it to the cluster's public "
                            + "URL, such as https://webhooks.example.com.",
                    ]
                    : []);
    }

    private static IEnumerable<string> ValidateServer(MailOptions options)
    {
        if (Uri.CheckHostName(options.Host) == UriHostNameType.Unknown)
        {
            yield return $"{Section}:Host is not a valid host name. Use only the name, such as smtp.example.com, and put the "
                + $"port in {Section}:Port.";
        }

        if (options.Port is < 1 or > 65535)
        {
            yield return $"{Section}:Port is out of range. Use an integer from 1 to 65535, or omit it.";
        }

        if (string.IsNullOrEmpty(options.From))
        {
            yield return $"{Section}:From is missing. Set the sender's address, such as Webhooks <webhooks@example.com>.";
        }
        else if (ParseAddress(options.From) is null)
        {
            yield return $"{Section}:From is not a single email address. Use webhooks@example.com or Webhooks "
                + "<webhooks@example.com>.";
        }

        if (options.PerMinute is < 1 or > 10_000)
        {
            yield return $"{Section}:PerMinute is out of range. Use an integer from 1 to 10000.";
        }

        if (string.IsNullOrEmpty(options.User) != string.IsNullOrEmpty(options.Password))
        {
            yield return $"{Section}:{(string.IsNullOrEmpty(options.User) ? nameof(options.User) : nameof(options.Password))} is "
                + "missing. Set both User and Password, or neither.";
        }
        else if (options is { Tls: MailTls.None, User.Length: > 0 } && !LoopbackHost.Is(options.Host!))
        {
            yield return $"{Section}:Tls is none, so the password would be sent unencrypted. Use starttls or always.";
        }
    }

    /// <summary>Parses a single email address with an optional display name. Returns null if it is invalid.</summary>
    public static MailboxAddress? ParseAddress(string text) =>
        EmailAddress.Parse(text) is { } mail ? new MailboxAddress(mail.DisplayName, mail.Address) : null;
}

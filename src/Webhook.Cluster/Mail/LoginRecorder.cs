using System.Text;
using MailKit;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Records why the server refuses a login. MailKit's exception omits a 534, with which Gmail asks for an app password. It also
/// loses the reason if the server closes the connection before MailKit has tried every mechanism.
/// </summary>
internal sealed class LoginRecorder : IProtocolLogger
{
    private const int MaxRecordedLength = 8 * 1024;
    private const int MaxQuoteLength = 500;

    /// <summary>Null unless a login is in progress or has failed.</summary>
    private StringBuilder? _responses;

    public IAuthenticationSecretDetector? AuthenticationSecretDetector { get; set; }

    public void Start() => _responses = new StringBuilder();

    public void Stop() => _responses = null;

    /// <summary>The server's error responses on one line, without the credentials; null if there were none.</summary>
    public string? QuoteRefusal(MailOptions options)
    {
        var lines = $"{_responses}".Split('\n', StringSplitOptions.TrimEntries);
        var refusal = string.Join(' ', lines.Where(line => line is ['4' or '5', ..]).Distinct(StringComparer.Ordinal));
        if (refusal.Length == 0)
        {
            return null;
        }

        return Truncation.Shorten(Redact(refusal, options.User!, options.Password!), MaxQuoteLength);
    }

    public void LogServer(byte[] buffer, int offset, int count)
    {
        if (_responses is { Length: < MaxRecordedLength })
        {
            _responses.Append(Encoding.UTF8.GetString(buffer, offset, count));
        }
    }

    public void LogConnect(Uri uri) => Stop();

    public void LogClient(byte[] buffer, int offset, int count)
    {
    }

    public void Dispose() => Stop();

    /// <summary>Some providers use an API key as the user name, so that is redacted too.</summary>
    private static string Redact(string text, string user, string password)
    {
        var plainLogin = ToBase64($"\0{user}\0{password}");
        string[] forms = [plainLogin, ToBase64(password), ToBase64(user), password, user];
        foreach (var form in forms.Where(form => form.Length > 0).OrderByDescending(form => form.Length))
        {
            text = text.Replace(form, SecretRedactor.Mark, StringComparison.OrdinalIgnoreCase);
        }

        // The redactor finds fragments, but would keep a password that is an ordinary word.
        return new SecretRedactor(password, plainLogin).Redact(text);
    }

    private static string ToBase64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}

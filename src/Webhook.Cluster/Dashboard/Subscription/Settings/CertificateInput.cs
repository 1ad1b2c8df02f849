using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The model of an upload that replaces or removes a client certificate or a trusted CA.</summary>
/// <param name="isClient">Whether the files are a client certificate, which needs its key.</param>
public sealed class CertificateInput(bool isClient)
{
    private readonly List<(string Name, byte[] Content)> _files = [];
    private string? _pem;
    private string? _fileProblem;

    /// <summary>Whether the stored setting is marked for removal.</summary>
    public bool IsRemoved { get; set; }

    public IEnumerable<string> FileNames => _files.Select(file => file.Name);

    /// <summary>Whether a file cannot be read until the user enters its password.</summary>
    public bool NeedsPassword { get; private set; }

    /// <summary>The password of the encrypted files. It is never stored.</summary>
    public string Password { get; set; } = "";

    public int UploadsInFlight { get; set; }

    /// <summary>Whether a restored draft lacks the user's upload or removal.</summary>
    public bool IsOmitted { get; set; }

    public bool IsEdited => IsOmitted || IsRemoved || UploadsInFlight > 0 || _files.Count > 0;

    /// <summary>Why the form cannot be saved; null if it can.</summary>
    public string? Problem => this switch
    {
        { UploadsInFlight: > 0 } => "The file is still uploading. Save when it has finished.",
        { IsOmitted: true, IsRemoved: false } => "Your change was not restored. Repeat it, or choose “Leave unchanged”.",
        _ => _fileProblem,
    };

    /// <summary>The certificates that will be saved; null unless the files are valid.</summary>
    public IReadOnlyList<CertificateView>? Uploaded { get; private set; }

    public Optional<string> Certificates => _pem is not null || IsRemoved ? new Optional<string>(true, _pem) : default;

    public Optional<Secret> Key { get; private set; }

    /// <summary>Adds files, since a certificate, its key and its issuers may come separately.</summary>
    /// <param name="files">The files' names and contents.</param>
    /// <param name="hasStoredKey">Whether a certificate without a key may renew the stored one.</param>
    public void Add(IEnumerable<(string Name, byte[] Content)> files, bool hasStoredKey)
    {
        // Only an incomplete upload is continued.
        if (Uploaded is not null && !(isClient && Key.Value is null))
        {
            _files.Clear();
        }

        _files.AddRange(files);
        IsRemoved = false;
        IsOmitted = false;
        Read(hasStoredKey);
    }

    public void Clear()
    {
        _files.Clear();
        IsOmitted = false;
        (_pem, Key, Uploaded, _fileProblem, NeedsPassword, Password) = (null, default, null, null, false, "");
    }

    /// <summary>Reads the files with the current password, and validates them as saving will.</summary>
    public void Read(bool hasStoredKey)
    {
        (_pem, Key, Uploaded, _fileProblem, NeedsPassword) = (null, default, null, null, false);
        var parts = new List<CertificateFile>();
        foreach (var (name, content) in _files)
        {
            try
            {
                parts.Add(CertificateFile.Read(content, Password));
            }
            catch (FormatException e)
            {
                (_fileProblem, NeedsPassword) = ($"{name}: {e.Message}", e is CertificatePasswordException);
                return;
            }
        }

        var pem = string.Concat(parts.Select(part => part.Certificates + part.Key?.Value));
        var change = isClient
            ? SettingsChange.None with { ClientCertificate = pem }
            : SettingsChange.None with { TrustedCa = pem };
        var result = TlsSettingsRules.Normalize(change, hasStoredKey ? null : TlsSettings.None, DateTimeOffset.UtcNow);
        if (result.IsRejected)
        {
            _fileProblem = result.Rejection.Detail;
            return;
        }

        (_pem, Key) = ((isClient ? result.Value.ClientCertificate : result.Value.TrustedCa).Value, result.Value.ClientKey);
        Uploaded = isClient ? [CertificateView.OfChain(_pem)!] : CertificateView.OfEach(_pem);
    }
}

namespace Webhook.Domain;

/// <summary>The changes in the audit log that <c>database recover</c> interprets. These names are released.</summary>
internal static class AuditNames
{
    public const string Cancel = "cancel";
    public const string ChangeSettings = "change of settings";
    public const string Create = "create";
    public const string CustomerPause = "customer pause";
    public const string CustomerResume = "customer resume";
    public const string EraseLearner = "erase a learner";
    public const string ExportSecrets = "export with secrets";
    public const string Import = "import an export";
    public const string OptOut = "opt out of emails";
    public const string Pause = "pause";
    public const string Remove = "remove";
    public const string RemoveCustomer = "remove a former customer";
    public const string Resume = "resume";
    public const string RevokeLinks = "revoke links";
    public const string RotateSecret = "new signing secret";
    public const string VerifyContact = "verify contact";
}

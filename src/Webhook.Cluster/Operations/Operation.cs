using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Cluster.Operations;

/// <summary>
/// States who may do what. <see cref="OperationRunner"/> enforces the policy; routes and buttons refer to the same entry.
/// </summary>
/// <param name="Name">The name in the audit log, which is released; null if the operation changes nothing.</param>
/// <param name="Policy">One of <see cref="Policies"/>.</param>
internal sealed record Operation(string? Name, string Policy)
{
    public static readonly Operation SendEvent = new(null, Policies.SendEvents);
    public static readonly Operation UseCheckpoint = new(null, Policies.SendEvents);
    public static readonly Operation ViewStatus = new(null, Policies.ViewStatus);
    public static readonly Operation ViewSubscriptions = new(null, Policies.ViewStatusOrApplication);
    public static readonly Operation ViewEventTypes = new(null, Policies.ViewStatusOrApplication);
    public static readonly Operation ViewEvents = new(null, Policies.ViewOwn);
    public static readonly Operation FindLearner = new(null, Policies.ViewAll);
    public static readonly Operation Preview = new(null, Policies.Operate);
    public static readonly Operation ConfirmState = new(null, Policies.Operate);

    public static readonly Operation Create = new(AuditNames.Create, Policies.OperateOrApplication) { AllowsCancelled = true };
    public static readonly Operation AcceptInvitation = Create with { Policy = Policies.Operate, AllowsInvitation = true };
    public static readonly Operation ChangeSettings = new(AuditNames.ChangeSettings, Policies.ChangeOwnOrApplication);
    public static readonly Operation ChangeOperatorSettings = ChangeSettings with { Policy = Policies.Operate };
    public static readonly Operation RotateSecret =
        new(AuditNames.RotateSecret, Policies.ChangeOwnOrApplication) { Settings = ["secret"] };
    public static readonly Operation ExportSecrets = new(AuditNames.ExportSecrets, Policies.Operate);
    public static readonly Operation Cancel = new(AuditNames.Cancel, Policies.OperateOrApplication);
    public static readonly Operation Remove = new(AuditNames.RemoveCustomer, Policies.Operate) { AllowsCancelled = true };
    public static readonly Operation Pause = new(AuditNames.Pause, Policies.Operate);
    public static readonly Operation RetryNow = new(AuditNames.Resume, Policies.TroubleshootOrApplication);
    public static readonly Operation EndPause = RetryNow with { Policy = Policies.Operate };
    public static readonly Operation CustomerPause = new(AuditNames.CustomerPause, Policies.ChangeOwnOrApplication);
    public static readonly Operation CustomerResume = CustomerPause with { Name = AuditNames.CustomerResume };
    public static readonly Operation Test = new("test", Policies.TroubleshootOrApplication);
    public static readonly Operation Check = new("check", Policies.Troubleshoot);
    public static readonly Operation Replay = new("replay", Policies.Troubleshoot);
    public static readonly Operation ContinueReplay = Replay with { Name = "replay continued" };
    public static readonly Operation DismissReplay = Replay with { Name = "replay dismissed" };
    public static readonly Operation Drop = new("drop", Policies.Operate) { AllowsCancelled = true };
    public static readonly Operation ResolveRejections = new("resolve rejections", Policies.Operate);

    public static readonly Operation CreateLink = new("new link", Policies.OperateOrApplication);
    public static readonly Operation RevokeLinks =
        new(AuditNames.RevokeLinks, Policies.OperateOrApplication) { AllowsCancelled = true };
    public static readonly Operation SendVerificationEmail = new("send verification email", Policies.ChangeOwn);
    public static readonly Operation VerifyContact = new(AuditNames.VerifyContact, Policies.Operate);
    public static readonly Operation ConfirmContact = VerifyContact with { Policy = Policies.ChangeOwn, AllowsCancelled = true };

    public static readonly Operation Bulk = new("all", Policies.Operate);
    public static readonly Operation EraseLearner = new(AuditNames.EraseLearner, Policies.Operate);
    public static readonly Operation TestMail = new("test mail", Policies.Operate);
    public static readonly Operation RetireOutbox = new("retire an outbox", Policies.Operate);
    public static readonly Operation Leave = new("leave", Policies.Operate);
    public static readonly Operation Down = Leave with { Name = "down" };

    /// <summary>Additional text for the audit entry.</summary>
    public string? Detail { get; init; }

    /// <summary>Whether the operation found nothing to do. It then gets no audit entry.</summary>
    public bool ChangedNothing { get; init; }

    /// <summary>Lists the discarded events for the audit entry. Called last, even if the operation fails halfway.</summary>
    public Func<string?>? ListDiscarded { get; init; }

    /// <summary>The URL that the operation has saved. Only its host is logged, because the rest can be secret.</summary>
    public string? CallbackUrl { get; init; }

    /// <summary>The names of the settings that the operation saves. They are logged, because a failover can undo them.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Whether a page may make this change to a cancelled subscription.</summary>
    public bool AllowsCancelled { get; private init; }

    /// <summary>Whether an invitation for the subscription's id satisfies the policy.</summary>
    public bool AllowsInvitation { get; private init; }

    /// <summary>Needs the same permission, but is not audited.</summary>
    public Operation AsDryRun() => this with { Name = null };
}

using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Layout;

/// <summary>The labels and colours of problems.</summary>
internal static class StatusText
{
    /// <summary>The label of a subscription whose status is unknown.</summary>
    public const string Checking = "Checking";

    public static string LabelOf(ProblemKind kind) => kind switch
    {
        ProblemKind.QueueFull => "Queue full",
        ProblemKind.Rejected => "Events rejected",
        ProblemKind.Parked => "Events parked",
        ProblemKind.ReplayStopped => "Replay stopped",
        ProblemKind.Deferred => "Events deferred",
        ProblemKind.FilterPassesNothing => "Filter passes nothing",
        ProblemKind.FilterFails => "Filter error",
        ProblemKind.CertificateExpiring => "Certificate expiry",
        _ => kind.ToString(),
    };

    /// <summary>The suffix of the <c>tone-</c> CSS class for one or more problems.</summary>
    public static string ToneOf(params IEnumerable<SubscriptionProblem> problems) =>
        problems.Any(problem => problem.IsSevere) ? "bad" : "warn";

    /// <summary>The tone of a total, for which each problem's severity is not known.</summary>
    public static string ToneOf(ProblemKind kind) =>
        kind is ProblemKind.Suspended or ProblemKind.QueueFull or ProblemKind.Rejected ? "bad" : "warn";

    public static string HrefOf(ProblemKind kind) => $"subscriptions?problem={StatusRules.NameOf(kind)}";
}

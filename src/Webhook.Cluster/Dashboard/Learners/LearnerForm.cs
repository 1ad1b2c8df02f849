using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Learners;

/// <summary>
/// The fields of the learner search. They last as long as the browser tab, so that the Back button restores the search without
/// an email address in the URL, which proxies would log.
/// </summary>
internal sealed class LearnerForm
{
    public string Text { get; set; } = "";

    public string Subscription { get; set; } = "";

    public string Customer { get; set; } = "";

    public DateOnly? From { get; set; }

    public DateOnly? To { get; set; }

    /// <summary>Null if the field is blank, which searches all subscriptions.</summary>
    public string? ToSubscriptionId() => InvisibleCharacters.Trim(Subscription) is { Length: > 0 } id ? id : null;

    /// <summary>Null if the field is blank.</summary>
    public string? ToCustomerId() => InvisibleCharacters.Trim(Customer) is { Length: > 0 } id ? id : null;

    /// <summary>The text is always tried as an id too, since ids can be email addresses. Null if the text is blank.</summary>
    public LearnerKey? ToLearner() =>
        InvisibleCharacters.Trim(Text).Length == 0
            ? null
            : new LearnerKey(LearnerKey.FindAddresses(Text) is [var address] ? address : null, Text);
}

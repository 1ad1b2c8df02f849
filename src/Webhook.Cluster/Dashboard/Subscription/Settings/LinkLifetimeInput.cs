using Webhook.Cluster.Security;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The number of days after which a new portal link or invitation expires.</summary>
internal sealed class LinkLifetimeInput
{
    private static readonly int MaxDays = CustomerLinks.LifetimeRange.Max.Days;

    public static string Help => $"Up to {MaxDays} days.";

    public string Days { get; set; } = $"{CustomerLinks.DefaultLifetime.Days}";

    /// <summary>Null if the input is invalid.</summary>
    public TimeSpan? Value => int.TryParse(Days, out var days) && days >= 1 && days <= MaxDays ? TimeSpan.FromDays(days) : null;

    public string? Problem => Value is null ? $"Enter a whole number from 1 to {MaxDays}." : null;
}

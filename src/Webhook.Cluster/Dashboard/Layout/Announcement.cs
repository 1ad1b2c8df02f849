using System.Runtime.CompilerServices;

namespace Webhook.Cluster.Dashboard.Layout;

/// <summary>Values for the attribute <c>data-announce</c>. Its element is spoken whenever the value changes.</summary>
internal static class Announcement
{
    /// <summary>Differs even between equal results, so that the same result of a second action is spoken too.</summary>
    public static int? For(object? result) => result is null ? null : RuntimeHelpers.GetHashCode(result);
}

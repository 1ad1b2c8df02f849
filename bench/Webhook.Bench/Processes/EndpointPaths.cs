namespace Webhook.Bench.Processes;

/// <summary>What the endpoint answers on which path.</summary>
internal static class EndpointPaths
{
    /// <summary>200 at once; the event's time of arrival is noted.</summary>
    public const string Well = "/well";

    /// <summary>200 at once and nothing noted: for the reference.</summary>
    public const string Plain = "/plain";

    /// <summary>As <see cref="Well"/>, and then the connection is closed.</summary>
    public const string Closing = "/closing";

    /// <summary>As <see cref="Well"/>, but 100 ms later.</summary>
    public const string Distant = "/distant";

    /// <summary>As <see cref="Well"/>, but 200 ms later.</summary>
    public const string Slow = "/slow";

    /// <summary>A new OAuth token.</summary>
    public const string Token = "/token";

    /// <summary>No answer at all.</summary>
    public const string Hanging = "/hanging";

    /// <summary>500 until the gate of the arrivals' file is open, then as <see cref="Well"/>; the time of a 500 is noted, too.</summary>
    public const string Gated = "/gated";
}

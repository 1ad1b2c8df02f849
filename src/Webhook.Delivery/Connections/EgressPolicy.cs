using System.Net;
using System.Net.Sockets;
using Microsoft.Security.AntiSSRF;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery;

/// <summary>
/// SSRF protection: decides which IP addresses a POST may connect to. The list of reserved networks comes from
/// Microsoft.Security.AntiSSRF. That library's HTTP handler is not used, because it can neither send header values as UTF-8 nor
/// connect to exactly the addresses that it checked.
/// </summary>
public sealed class EgressPolicy
{
    /// <summary>The library's list, plus the deprecated IPv4-compatible range (::a.b.c.d), which it lacks.</summary>
    private static readonly IPNetwork[] Reserved =
    [
        .. new AntiSSRFPolicy(PolicyConfigOptions.ExternalOnlyLatest).DeniedAddresses.Append("::/96")
            .Select(n => IPNetwork.Parse(n)),
    ];

    /// <summary>The end of the error message for a reserved address. Customers see it, so it names no setting.</summary>
    private const string Advice = "is private or otherwise reserved; use an address that is reachable from the internet";

    private readonly IPNetwork[] _allowed;
    private readonly IPNetwork[] _blocked;
    private readonly bool _allowHttp;

    /// <summary>Creates a policy that allows <paramref name="allowedNetworks"/>, and public addresses unless blocked.</summary>
    /// <param name="allowedNetworks">See <see cref="DeliveryOptions.AllowedNetworks"/>.</param>
    /// <param name="allowHttp">See <see cref="DeliveryOptions.AllowHttp"/>.</param>
    /// <param name="blockedNetworks">See <see cref="DeliveryOptions.BlockedNetworks"/>.</param>
    /// <exception cref="FormatException">An entry is neither a network nor an IP address.</exception>
    public EgressPolicy(IEnumerable<string> allowedNetworks, bool allowHttp = true, IEnumerable<string>? blockedNetworks = null)
    {
        _allowed = [.. allowedNetworks.Select(ParseNetwork)];
        _blocked = [.. Reserved, .. (blockedNetworks ?? []).Select(ParseNetwork)];
        _allowHttp = allowHttp;
    }

    private EgressPolicy(EgressPolicy other) =>
        (_allowed, _blocked, _allowHttp) = (other._allowed, other._blocked, other._allowHttp);

    /// <summary>Lists the addresses of the node's machine; null if they are not blocked.</summary>
    internal Func<IPAddress[]>? ReadMachineAddresses { get; init; } = MachineAddresses.Read;

    /// <summary>
    /// The policy for a subscription. Operators' notifications may go to the node's machine, because no notification could
    /// report that they are blocked.
    /// </summary>
    public EgressPolicy For(string subscriptionId) =>
        subscriptionId == Ids.Operations ? new EgressPolicy(this) { ReadMachineAddresses = null } : this;

    /// <summary>
    /// Why the scheme of <paramref name="url"/> is blocked, or null if it is allowed. A stored URL may date from a time when
    /// plain HTTP was allowed.
    /// </summary>
    public string? GetBlockReason(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return _allowHttp || url.Scheme != Uri.UriSchemeHttp ? null : "plain http:// is not allowed; use https://";
    }

    /// <summary>
    /// Why <paramref name="address"/> is blocked, or null if it is allowed. An IPv4 address embedded in an IPv6 address is
    /// checked separately, even if the IPv6 network is allowed. Only <see cref="SelectAllowed"/> knows the machine's addresses.
    /// </summary>
    public string? GetBlockReason(IPAddress address)
    {
        var embedded = EmbeddedIPv4.From(address);
        if (embedded.Addresses.FirstOrDefault(a => !IsAllowed(a)) is { } inner)
        {
            return $"the address {address} embeds {inner}, which {Advice}";
        }

        return embedded.IsTranslated || IsAllowed(address)
            ? null
            : $"the address {address} {Advice}";
    }

    /// <summary>Returns those of a host's <paramref name="addresses"/> that a request may connect to.</summary>
    /// <exception cref="BlockedAddressException">The host is blocked.</exception>
    /// <exception cref="NodeFaultException">The machine's addresses cannot be listed.</exception>
    internal IPAddress[] SelectAllowed(IPAddress[] addresses)
    {
        // One reserved address rejects the whole DNS response, since it may be a rebinding attack.
        if (addresses.Select(GetBlockReason).FirstOrDefault(reason => reason is not null) is { } blocked)
        {
            throw new BlockedAddressException(blocked, ErrorKind.ReservedAddress);
        }

        // Some providers share a /64 between tenants, so a customer's host may have such an address among others.
        var allowed = SkipMachineAddresses(addresses);
        if (allowed.Length == 0)
        {
            throw new BlockedAddressException($"the address {addresses[0]} {Advice}", ErrorKind.ReservedAddress);
        }

        return allowed;
    }

    /// <summary>
    /// Checks <paramref name="url"/> without a DNS lookup. Returns a warning if every POST to it is certain to fail, otherwise
    /// null.
    /// </summary>
    public string? CheckUrl(Uri url, out ErrorKind kind)
    {
        ArgumentNullException.ThrowIfNull(url);
        kind = ErrorKind.Other;
        if (GetBlockReason(url) is { } plain)
        {
            kind = ErrorKind.PlainHttp;
            return $"Every POST to this URL will fail: {plain}.";
        }

        if (HostName.ToAscii(url)?.TrimEnd('.') is not { } host)
        {
            return "Every POST to this URL will fail: its host is not a valid internationalized domain name (IDNA).";
        }

        if (AddressOf(host.Trim('[', ']')) is not { } address)
        {
            return null;
        }

        try
        {
            SelectAllowed([address]);
            return null;
        }
        catch (BlockedAddressException e)
        {
            kind = e.Kind;
            return $"Every POST to this URL will fail: {e.Message}.";
        }
        catch (NodeFaultException)
        {
            // Each connection checks the address again.
            return null;
        }
    }

    /// <summary>The IP address of a literal or localhost name; null if <paramref name="host"/> needs a DNS lookup.</summary>
    internal static IPAddress? AddressOf(string host)
    {
        // RFC 6761 reserves these names for loopback, regardless of DNS.
        var name = host.TrimEnd('.');
        var isLocal =
            name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || name.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
        return isLocal ? IPAddress.Loopback : IPAddress.TryParse(host, out var literal) ? literal : null;
    }

    private static IPNetwork ParseNetwork(string text) =>
        Networks.Parse(text) ?? throw new FormatException($"'{text}' is neither a CIDR network nor an IP address.");

    private IPAddress[] SkipMachineAddresses(IPAddress[] addresses)
    {
        if (ReadMachineAddresses is null || addresses.SelectMany(TargetsOf).All(IsException))
        {
            return addresses;
        }

        var machine = ReadMachineAddresses();
        // Every machine has a loopback address.
        if (machine.Length == 0)
        {
            throw NodeFaultException.CheckSockets() ?? new NodeFaultException(
                "This node cannot list its IP addresses, which SSRF protection needs. Allow it to open AF_NETLINK sockets.");
        }

        return Array.FindAll(addresses, address => !TargetsOf(address).Any(IsOnMachine));

        bool IsOnMachine(IPAddress target) => !IsException(target) && machine.Any(own => MachineAddresses.Covers(own, target));
    }

    /// <summary>The addresses that a connection to <paramref name="address"/> may reach.</summary>
    private static IEnumerable<IPAddress> TargetsOf(IPAddress address)
    {
        var embedded = EmbeddedIPv4.From(address);
        return embedded.IsTranslated ? embedded.Addresses : embedded.Addresses.Append(address);
    }

    private bool IsException(IPAddress address) => _allowed.Any(n => n.Contains(address));

    private bool IsAllowed(IPAddress address) =>
        IsException(address)
        || (
            address is not { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: not 0 }
            && !_blocked.Any(n => n.Contains(address)));
}

/// <summary>The IPv4 addresses embedded in an IPv6 address. Translators and tunnels forward traffic to them.</summary>
/// <remarks>
/// A reserved embedded address is always blocked. If the embedded address is public, the form decides:
/// <list type="bullet">
/// <item>IPv4-mapped (<c>::ffff:a.b.c.d</c>), IPv4-translated (<c>::ffff:0:a.b.c.d</c>), NAT64 (<c>64:ff9b::/96</c>):
/// allowed.</item>
/// <item>Local-use NAT64 (<c>64:ff9b:1::/48</c>): allowed if every position that a translator may read is public.</item>
/// <item>6to4 (<c>2002::/16</c>), Teredo (<c>2001::/32</c>), IPv4-compatible (<c>::/96</c>): blocked as reserved.</item>
/// <item>ISATAP (<c>…:0:5efe:a.b.c.d</c>): depends on the IPv6 prefix.</item>
/// </list>
/// A network-specific NAT64 prefix looks like any public address, so its translator must block private targets itself.
/// </remarks>
/// <param name="Addresses">Every IPv4 address that may be embedded; empty if there is none.</param>
/// <param name="IsTranslated">Whether the IPv6 address is just another notation for the IPv4 address.</param>
internal readonly record struct EmbeddedIPv4(IReadOnlyList<IPAddress> Addresses, bool IsTranslated)
{
    private static readonly IPNetwork Translated = IPNetwork.Parse("::ffff:0:0:0/96");
    private static readonly IPNetwork Nat64 = IPNetwork.Parse("64:ff9b::/96");
    private static readonly IPNetwork LocalNat64 = IPNetwork.Parse("64:ff9b:1::/48");
    private static readonly IPNetwork SixToFour = IPNetwork.Parse("2002::/16");
    private static readonly IPNetwork Teredo = IPNetwork.Parse("2001::/32");
    private static readonly IPNetwork Compatible = IPNetwork.Parse("::/96");

    public static EmbeddedIPv4 From(IPAddress address)
    {
        if (address.AddressFamily != AddressFamily.InterNetworkV6
            || address.Equals(IPAddress.IPv6Any)
            || address.Equals(IPAddress.IPv6Loopback))
        {
            return new([], false);
        }

        var b = address.GetAddressBytes();
        return address.IsIPv4MappedToIPv6 || Translated.Contains(address) || Nat64.Contains(address)
                ? new([At(b, 12, 13, 14, 15)], true)
            : LocalNat64.Contains(address) ? new(LocalNat64Candidates(b), true)
            : SixToFour.Contains(address) ? new([At(b, 2, 3, 4, 5)], false)
            : Teredo.Contains(address)
                ? new([At(b, 4, 5, 6, 7), new IPAddress([(byte)~b[12], (byte)~b[13], (byte)~b[14], (byte)~b[15]])], false)
            : Compatible.Contains(address) || IsIsatap(b) ? new([At(b, 12, 13, 14, 15)], false)
            : new([], false);
    }

    /// <summary>
    /// The translator's prefix length is unknown, so every possible position is checked (RFC 6052, section 2.2). Candidates in
    /// 0.0.0.0/8 are ignored if others exist: they come from bytes that the translator does not read.
    /// </summary>
    private static IPAddress[] LocalNat64Candidates(byte[] b)
    {
        IPAddress[] candidates = [At(b, 6, 7, 9, 10), At(b, 7, 9, 10, 11), At(b, 9, 10, 11, 12), At(b, 12, 13, 14, 15)];
        var plausible = Array.FindAll(candidates, a => a.GetAddressBytes()[0] != 0);
        return plausible.Length > 0 ? plausible : candidates;
    }

    /// <summary>ISATAP addresses have 0:5efe or 200:5efe before the IPv4 address, under any prefix.</summary>
    private static bool IsIsatap(byte[] b) => (b[8] & 0xfd) == 0 && b[9] == 0 && b[10] == 0x5e && b[11] == 0xfe;

    private static IPAddress At(byte[] b, int first, int second, int third, int fourth) =>
        new([b[first], b[second], b[third], b[fourth]]);
}

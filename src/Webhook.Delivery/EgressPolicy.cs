using System.Net;
using System.Net.Sockets;
using Microsoft.Security.AntiSSRF;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Says which addresses a POST may reach. The list of what is not public is the one that Microsoft.Security.AntiSSRF keeps;
/// its HTTP handler is not used because it cannot send header values as UTF-8.
/// </summary>
public sealed class EgressPolicy
{
    /// <summary>The list does not know the deprecated form ::a.b.c.d.</summary>
    private static readonly IPNetwork[] Reserved =
    [
        .. new AntiSSRFPolicy(PolicyConfigOptions.ExternalOnlyLatest).DeniedAddresses.Append("::/96")
            .Select(n => IPNetwork.Parse(n)),
    ];

    /// <summary>What is wrong with a reserved address, and what a customer can do about it.</summary>
    private const string Advice = "is private or otherwise reserved; use one that is reachable from the internet";

    private readonly IPNetwork[] _allowed;
    private readonly bool _allowHttp;

    /// <summary>A guard that lets through what <paramref name="allowedNetworks"/> name, beside all public addresses.</summary>
    /// <param name="allowedNetworks">As <see cref="DeliveryOptions.AllowedNetworks"/>.</param>
    /// <param name="allowHttp">As <see cref="DeliveryOptions.AllowHttp"/>.</param>
    /// <exception cref="FormatException">An entry is neither a network nor an address.</exception>
    public EgressPolicy(IEnumerable<string> allowedNetworks, bool allowHttp = true)
    {
        _allowed =
        [
            .. allowedNetworks.Select(n =>
                Networks.Parse(n) ?? throw new FormatException($"'{n}' is neither a network in CIDR form nor an address.")),
        ];
        _allowHttp = allowHttp;
    }

    /// <summary>
    /// Why nothing may be sent to <paramref name="url"/>, whatever its address; null when it may. It may be stored from when that
    /// was allowed.
    /// </summary>
    public string? Blocks(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return _allowHttp || url.Scheme != Uri.UriSchemeHttp ? null : "plain http:// is not allowed; use https://";
    }

    /// <summary>
    /// Why <paramref name="address"/> must not be reached; null when it may. An IPv4 address inside an IPv6 one is judged by
    /// itself, whatever is allowed of the networks around it.
    /// </summary>
    public string? Blocks(IPAddress address)
    {
        var embedded = EmbeddedIPv4.Of(address);
        if (embedded.Addresses.FirstOrDefault(a => !MayBeReached(a)) is { } inner)
        {
            return $"the address {address} leads to {inner}, which {Advice}";
        }

        return embedded.IsTranslated || MayBeReached(address)
            ? null
            : $"the address {address} {Advice}";
    }

    /// <summary>
    /// What can be told of <paramref name="url"/> without asking a name server: why every POST to it will be blocked, in a
    /// sentence; null when its host is a name, or an address that may be reached.
    /// </summary>
    public string? Foresees(Uri url, out ErrorKind kind)
    {
        ArgumentNullException.ThrowIfNull(url);
        kind = ErrorKind.Other;
        if (Blocks(url) is { } plain)
        {
            kind = ErrorKind.PlainHttp;
            return $"Every POST to this URL will fail: {plain}.";
        }

        if (HostName.InAscii(url)?.TrimEnd('.') is not { } host)
        {
            return "Every POST to this URL will fail: its host is no name by the rules for international names (IDNA).";
        }

        if (AddressOf(host.Trim('[', ']')) is { } address && Blocks(address) is { } reason)
        {
            kind = ErrorKind.ReservedAddress;
            return $"Every POST to this URL will fail: {reason}.";
        }

        return null;
    }

    /// <summary>The address that <paramref name="host"/> means without a name server; null when it needs one.</summary>
    internal static IPAddress? AddressOf(string host)
    {
        // Reserved by RFC 6761: these names mean this machine, whatever a name server says.
        var name = host.TrimEnd('.');
        var isLocal =
            name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || name.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
        return isLocal ? IPAddress.Loopback : IPAddress.TryParse(host, out var literal) ? literal : null;
    }

    private bool MayBeReached(IPAddress address) =>
        _allowed.Any(n => n.Contains(address))
        || (
            address is not { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: not 0 }
            && !Reserved.Any(n => n.Contains(address)));
}

/// <summary>The IPv4 addresses that an IPv6 address holds: translators and tunnels send on to them what is sent to it.</summary>
/// <param name="Addresses">Every address that may be meant; empty when none is.</param>
/// <param name="IsTranslated">Whether the IPv6 address is only another way to write the IPv4 one.</param>
internal readonly record struct EmbeddedIPv4(IReadOnlyList<IPAddress> Addresses, bool IsTranslated)
{
    private static readonly IPNetwork Translated = IPNetwork.Parse("::ffff:0:0:0/96");
    private static readonly IPNetwork Nat64 = IPNetwork.Parse("64:ff9b::/96");
    private static readonly IPNetwork LocalNat64 = IPNetwork.Parse("64:ff9b:1::/48");
    private static readonly IPNetwork SixToFour = IPNetwork.Parse("2002::/16");
    private static readonly IPNetwork Teredo = IPNetwork.Parse("2001::/32");
    private static readonly IPNetwork Compatible = IPNetwork.Parse("::/96");

    /// <summary>What <paramref name="address"/> holds.</summary>
    public static EmbeddedIPv4 Of(IPAddress address)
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
            : LocalNat64.Contains(address) ? new(OfLocalNat64(b), true)
            : SixToFour.Contains(address) ? new([At(b, 2, 3, 4, 5)], false)
            : Teredo.Contains(address)
                ? new([At(b, 4, 5, 6, 7), new IPAddress([(byte)~b[12], (byte)~b[13], (byte)~b[14], (byte)~b[15]])], false)
            : Compatible.Contains(address) || IsIsatap(b) ? new([At(b, 12, 13, 14, 15)], false)
            : new([], false);
    }

    /// <summary>
    /// Which prefix length the network's translator uses is not known here, so each place counts (RFC 6052, section 2.2).
    /// 0.0.0.0/8 is nobody's address: it is read where the translator does not look.
    /// </summary>
    private static IPAddress[] OfLocalNat64(byte[] b)
    {
        IPAddress[] places = [At(b, 6, 7, 9, 10), At(b, 7, 9, 10, 11), At(b, 9, 10, 11, 12), At(b, 12, 13, 14, 15)];
        var meant = Array.FindAll(places, a => a.GetAddressBytes()[0] != 0);
        return meant.Length > 0 ? meant : places;
    }

    /// <summary>ISATAP writes 0:5efe or 200:5efe before the IPv4 address, under any prefix.</summary>
    private static bool IsIsatap(byte[] b) => (b[8] & 0xfd) == 0 && b[9] == 0 && b[10] == 0x5e && b[11] == 0xfe;

    private static IPAddress At(byte[] b, int first, int second, int third, int fourth) =>
        new([b[first], b[second], b[third], b[fourth]]);
}

namespace PeerPigeon.Lab.Routers;

/// <summary>What a router does to traffic. Every kind but <see cref="Public"/> translates IPv4 addresses, without hairpinning.</summary>
internal enum RouterKind
{
    /// <summary>Forwards everything; its LAN has public addresses.</summary>
    Public,

    /// <summary>A NAT that preserves ports and drops unsolicited traffic, also on IPv6.</summary>
    Home,

    /// <summary>Like <see cref="Home"/>, but with a random port for each IPv4 destination.</summary>
    Symmetric,

    /// <summary>Like <see cref="Home"/>, but only TCP to ports 80 and 443 may leave.</summary>
    Office,

    /// <summary>
    /// A container host: a NAT whose own address has no firewall. An unsolicited packet to it occupies a mapping, so the answer gets another port.
    /// </summary>
    Container,
}

/// <summary>UDP packets that a router drops silently, while connectivity checks pass.</summary>
internal enum DroppedPackets
{
    None,

    /// <summary>Those with more than <see cref="FirewallRules.TunnelPayload"/> bytes, like a tunnel with a small MTU.</summary>
    Large,
    Dtls,
}

/// <summary>The address families of a LAN.</summary>
[Flags]
internal enum IpFamilies
{
    None = 0,
    IPv4 = 1,
    IPv6 = 2,
    Both = IPv4 | IPv6,
}

/// <summary>A router with one LAN behind it.</summary>
/// <param name="Number">Its number, from 1, which determines its addresses.</param>
/// <param name="Kind">What it does to traffic.</param>
/// <param name="Families">The address families of its uplink and its LAN.</param>
/// <param name="Uplink">The router whose LAN it is plugged into; null only for <see cref="Backbone"/>.</param>
internal sealed record LabRouter(int Number, string Name, RouterKind Kind, IpFamilies Families, LabRouter? Uplink)
{
    /// <summary>The maximum number of routers.</summary>
    public const int Max = 50;

    /// <summary>The lab's internet: the uplink of every router that is not behind another one.</summary>
    public static LabRouter Backbone { get; } = new(0, "internet", RouterKind.Public, IpFamilies.Both, Uplink: null);

    /// <summary>The packets that it drops between its LAN and its uplink.</summary>
    public DroppedPackets Drops { get; init; }

    /// <summary>Its kind as a lab file spells it.</summary>
    public string KindName => LabRouterReader.Kinds.First(kind => kind.Value == Kind).Name;

    /// <summary>Its address families in words.</summary>
    public string FamilyNames => Families == IpFamilies.Both ? "IPv4 and IPv6" : $"{Families} only";

    /// <summary>Its address families one by one, IPv4 first.</summary>
    public IEnumerable<IpFamilies> EachFamily => new[] { IpFamilies.IPv4, IpFamilies.IPv6 }.Where(Has);

    public bool Has(IpFamilies families) => Families.HasFlag(families);
}

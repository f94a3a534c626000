using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab.Routers;

/// <summary>The nftables rules of routers and machines.</summary>
internal static class FirewallRules
{
    /// <summary>The largest UDP payload that passes a router with <see cref="DroppedPackets.Large"/>: 1,200 bytes of IPv4.</summary>
    public const int TunnelPayload = 1172;

    /// <summary>The NAT and the firewall of a router that is not public.</summary>
    /// <remarks>
    /// Dropping unsolicited packets in the input chain keeps them out of the connection table, where they would occupy the port that a host in
    /// the LAN is about to use. Traffic within the LAN passes the forward chain where the kernel has br_netfilter.
    /// </remarks>
    public static string Of(RouterKind kind) =>
        $$"""
        table ip nat {
            chain outbound {
                type nat hook postrouting priority srcnat
                oifname "wan" masquerade {{(kind == RouterKind.Symmetric ? "fully-random" : "")}}
            }
        }
        table inet firewall {
            chain inbound {
                type filter hook input priority filter
                {{(kind == RouterKind.Container ? "" : "iifname \"wan\" ct state new meta l4proto != ipv6-icmp drop")}}
            }
            chain forwarded {
                type filter hook forward priority filter; policy drop
                iifname "lan" oifname "lan" accept
                ct state established,related accept
                ct state invalid drop
                iifname "lan" {{(kind == RouterKind.Office ? "tcp dport { 80, 443 }" : "")}} accept
            }
        }

        """;

    /// <summary>Drops packets that enter or leave a router's LAN. A DTLS record starts with a byte from 20 to 63 (RFC 7983).</summary>
    public static string Of(DroppedPackets drops)
    {
        string match = drops == DroppedPackets.Large ? $"udp length > {TunnelPayload + 8}" : "meta l4proto udp @th,64,8 20-63";
        return $$"""
            table inet fault {
                chain forwarded {
                    type filter hook forward priority filter - 1
                    iifname "lan" oifname "lan" accept
                    {{match}} drop
                }
            }

            """;
    }

    /// <summary>Replaces the rules of a machine, so that it drops TCP and UDP from the machines that it is cut off from.</summary>
    /// <remarks>
    /// Behind NAT a source address does not identify a machine. So both sides of a cut write their number into the DSCP field, which NAT
    /// leaves unchanged. Its six bits are enough for <see cref="LabMachines.Max"/>.
    /// </remarks>
    public static string Cut(LabMachine machine, IEnumerable<LabMachine> from) =>
        $$"""
        flush ruleset
        table inet cut {
            chain outbound {
                type filter hook output priority filter
                {{ForEachFamily($"set {machine.Number}")}}
            }
            chain inbound {
                type filter hook input priority filter
                {{string.Join('\n', from.Select(other => ForEachFamily($"{other.Number} drop")))}}
            }
        }

        """;

    private static string ForEachFamily(string dscp) => $"meta l4proto {{ tcp, udp }} ip dscp {dscp}; meta l4proto {{ tcp, udp }} ip6 dscp {dscp}";
}

using System.Net;
using System.Net.Sockets;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Checks the local machine: DTLS, sockets, IPv6 and the open file limit.</summary>
internal static class MachineChecks
{
    private const int RecommendedOpenFiles = 4096;

    /// <summary>The implementation of DTLS that a peer gets by default, and the UDP socket of webrtc links.</summary>
    public static async Task<IReadOnlyList<Finding>> WebRtcAsync(IPEndPoint udp)
    {
        Finding dtls = Finding.Ok(
            "openssl",
            DtlsContext.Resolve(DtlsProvider.Auto) == DtlsProvider.OpenSsl ? $"webrtc links use OpenSSL {OpenSslLibraries.Version}"
            : Platform.IsPortableForced ? $"webrtc links use the managed DTLS implementation, because {Platform.PortableVariable} is set"
            : "webrtc links use the managed DTLS implementation, which needs no OpenSSL");
        try
        {
            await using RtcStack stack = new(new() { Bind = udp.Address, Port = udp.Port });
            return [dtls, Finding.Ok("udp", $"UDP {udp} can be bound{(udp.Port == 0 ? " (the system picks the port)" : "")}")];
        }
        catch (IOException taken)
        {
            return [dtls, Finding.Error("udp", taken.Message, "choose another --udp IP:PORT, or port 0")];
        }
    }

    /// <summary>Whether the machine has an IPv6 address that others could reach.</summary>
    public static Finding IPv6() => Socket.OSSupportsIPv6 && OwnAddresses().FirstOrDefault(IsGlobalIPv6) is { } address
        ? Finding.Ok("ipv6", $"this machine has the IPv6 address {address}")
        : Finding.Ok("ipv6", "this machine has no public IPv6 address; links to peers that have only IPv6 need a relay");

    /// <summary>A warning if the system does not list the network interfaces.</summary>
    public static Finding? Interfaces(LocalNetwork network) => network.Failure is not { } failure ? null : Finding.Warning(
        "address", $"this machine's addresses cannot be listed: {failure}; links use the address of the default route, STUN or a relay",
        "allow netlink sockets: in a systemd unit, add AF_NETLINK to RestrictAddressFamilies");

    /// <summary>The addresses of this machine, best first.</summary>
    public static IReadOnlyList<IPAddress> OwnAddresses() => [.. LocalNetwork.List().Addresses(_ => true)];

    /// <summary>Whether a TCP port can be listened on.</summary>
    public static Finding Tcp(string check, IPEndPoint address)
    {
        try
        {
            using TcpListener listener = new(address);
            listener.Start();
            return Finding.Ok(check, $"TCP {address} can be bound");
        }
        catch (SocketException refused)
        {
            return Finding.Error(check, $"TCP {address} cannot be bound: {refused.Message}", "stop the program that uses the port, or choose another port");
        }
    }

    /// <summary>Checks that the HTTP API can listen, and adds advice about proxies, which the API cannot detect.</summary>
    public static Finding Http(IPEndPoint address)
    {
        Finding port = Tcp("http", address);
        return port.Severity == Severity.Ok
            ? port with { Remedy = "if a proxy or a tunnel forwards to this port, set a token with --http-token-file: forwarded requests look like local ones" }
            : port;
    }

    /// <summary>How many files and sockets the process may have open.</summary>
    public static Finding? Files() => OpenFileLimit.OfProcess is not { } files ? null
        : files < RecommendedOpenFiles ? Finding.Warning(
            "files", $"the open file limit is {files}; a hub needs one file for each session",
            $"raise it: ulimit -n {RecommendedOpenFiles}, or LimitNOFILE= in the systemd unit")
        : Finding.Ok("files", $"the open file limit is {files}");

    // 2000::/3
    private static bool IsGlobalIPv6(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6 && address.GetAddressBytes()[0] >> 5 == 1 && !address.IsIPv6Teredo;
}

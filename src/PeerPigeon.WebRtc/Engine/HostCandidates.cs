using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Gathers ICE host candidates: this machine's addresses at which the endpoint's socket can be reached.</summary>
internal sealed class HostCandidates
{
    /// <summary>Addresses offered at most.</summary>
    private const int MaxAddresses = 16, MaxLinkLocal = 4;

    /// <summary>How long the address list is cached.</summary>
    private const long CacheMicros = 5_000_000;

    private readonly UdpAddress _local;
    private readonly bool _includeLoopback;
    private readonly Func<LocalNetwork> _list;
    private readonly Action<string> _warn;
    private ImmutableArray<IceCandidate> _candidates = [];
    private long _cachedUntil = long.MinValue;
    private volatile bool _isIPv6Only;

    /// <param name="options">Whether loopback is wanted.</param>
    /// <param name="local">The bound address of the socket.</param>
    /// <param name="warn">Receives a warning if the addresses cannot be listed.</param>
    public HostCandidates(RtcOptions options, UdpAddress local, Action<string> warn)
    {
        _local = local;
        _list = options.ListInterfaces;
        _warn = warn;
        _includeLoopback = options.IncludeLoopback || local.IsLoopback;
    }

    /// <summary>Whether the machine reaches others by IPv6 only, as of the last listing. From any thread.</summary>
    public bool IsIPv6Only => _isIPv6Only;

    /// <inheritdoc cref="RtcEndpoint.OfferLinkLocal" />
    public bool OffersLinkLocal { get; set; }

    /// <summary>Whether loopback addresses of the other side are tried too.</summary>
    public bool AllowLoopback => _includeLoopback;

    /// <summary>
    /// The candidates, best first. If the system reveals no address, the previous list is returned, because it may still work.
    /// </summary>
    public ImmutableArray<IceCandidate> Current(long now)
    {
        if (now < _cachedUntil)
            return _candidates;
        IPAddress bound = _local.ToIP();
        LocalNetwork? network = bound.Equals(IPAddress.Any) || bound.Equals(IPAddress.IPv6Any) ? _list() : null;
        if (network?.Failure is { } failure)
        {
            _warn($"this machine's addresses cannot be listed: {failure}. Links use the address of the default route, STUN or a relay; "
                + "in a systemd unit, add AF_NETLINK to RestrictAddressFamilies");
            if (!network.HasExternalAddress && !_candidates.IsEmpty)
                return _candidates;
        }

        IPAddress[] linkLocal = OffersLinkLocal && network is not null ? [.. LinkLocalAddresses(network).Take(MaxLinkLocal)] : [];
        IPAddress[] routable = [.. (network?.Addresses(IsOffered) ?? [bound]).Take(MaxAddresses - linkLocal.Length)];
        _candidates = [.. routable.Concat(linkLocal).Select(Candidate)];
        _isIPv6Only = routable.Where(address => !IPAddress.IsLoopback(address)).Select(address => address.AddressFamily).Distinct().ToArray()
            is [AddressFamily.InterNetworkV6];
        _cachedUntil = now + CacheMicros;
        return _candidates;
    }

    /// <summary>Makes the next <see cref="Current"/> list the addresses again.</summary>
    public void Invalidate() => _cachedUntil = long.MinValue;

    private IEnumerable<IPAddress> LinkLocalAddresses(LocalNetwork network) => network.Interfaces
        .Where(nic => nic.Rank < InterfaceRank.Virtual)
        .SelectMany(nic => nic.Addresses.Select(own => own.Address))
        .Where(address => LocalNetwork.IsLinkLocal(address) && (!_local.IsIPv4 || address.AddressFamily == AddressFamily.InterNetwork));

    private bool IsOffered(IPAddress address)
    {
        if (IPAddress.IsLoopback(address))
            return _includeLoopback
                && (_local.ToIP().AddressFamily == AddressFamily.InterNetworkV6 || address.AddressFamily == AddressFamily.InterNetwork);
        // Site-local addresses and Teredo are gone from the internet.
        return address.AddressFamily == AddressFamily.InterNetwork
            ? !LocalNetwork.IsLinkLocal(address)
            : _local.ToIP().AddressFamily == AddressFamily.InterNetworkV6
                && address is { IsIPv6LinkLocal: false, IsIPv6SiteLocal: false, IsIPv6Teredo: false };
    }

    private IceCandidate Candidate(IPAddress address, int index) => new(
        (index + 1).ToString(CultureInfo.InvariantCulture),
        1,
        IceCandidate.PriorityOf(IceCandidateType.Host, ushort.MaxValue - index),
        UdpAddress.From(address, _local.Port),
        IceCandidateType.Host);
}

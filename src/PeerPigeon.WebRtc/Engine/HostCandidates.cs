using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Gathers ICE host candidates: this machine's addresses at which the endpoint's socket can be reached.</summary>
internal sealed class HostCandidates
{
    /// <summary>Addresses offered at most.</summary>
    private const int MaxAddresses = 16;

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
    /// <param name="local">What the socket is bound to.</param>
    /// <param name="warn">Receives a warning if the addresses cannot be listed.</param>
    public HostCandidates(RtcOptions options, UdpAddress local, Action<string> warn)
    {
        (_local, _list, _warn) = (local, options.ListInterfaces, warn);
        _includeLoopback = options.IncludeLoopback || local.IsLoopback;
    }

    /// <summary>Whether the machine reaches others by IPv6 only, as of the last listing. From any thread.</summary>
    public bool IsIPv6Only => _isIPv6Only;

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

        // A LAN whose DHCP server is down has only link-local addresses (RFC 3927).
        bool hasLease = network?.Interfaces.Where(nic => nic.Rank < InterfaceRank.Virtual).SelectMany(nic => nic.Addresses)
            .Any(own => own.Address.AddressFamily == AddressFamily.InterNetwork && !LocalNetwork.IsLinkLocal(own.Address)) == true;
        _candidates = [.. (network?.Addresses(address => IsOffered(address, hasLease)) ?? [bound]).Take(MaxAddresses).Select(Candidate)];
        _isIPv6Only = _candidates.Where(host => !host.Address.IsLoopback).Select(host => host.Address.IsIPv4).Distinct().ToArray() is [false];
        _cachedUntil = now + CacheMicros;
        return _candidates;
    }

    /// <summary>Makes the next <see cref="Current"/> list the addresses again.</summary>
    public void Invalidate() => _cachedUntil = long.MinValue;

    private bool IsOffered(IPAddress address, bool hasLease)
    {
        if (IPAddress.IsLoopback(address))
            return _includeLoopback
                && (_local.ToIP().AddressFamily == AddressFamily.InterNetworkV6 || address.AddressFamily == AddressFamily.InterNetwork);
        // Link-local IPv6 needs a scope that the other side cannot know; site-local and Teredo are gone from the internet.
        return address.AddressFamily == AddressFamily.InterNetwork
            ? !hasLease || !LocalNetwork.IsLinkLocal(address)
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

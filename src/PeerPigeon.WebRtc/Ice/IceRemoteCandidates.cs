using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>The remote ICE candidates: signalled, resolved from <c>.local</c> names, and peer-reflexive.</summary>
/// <remarks>After each change, the caller fetches the new candidates with <see cref="TryTakeNew"/>.</remarks>
internal sealed class IceRemoteCandidates(IceOptions options, IceLocalCandidates locals, IceCounters counters)
{
    private const int MaxNames = 16;

    private readonly Dictionary<UdpAddress, IceCandidate> _known = [];
    private readonly Queue<IceCandidate> _new = new();
    private readonly List<IceCandidate> _early = [];
    private readonly List<IceCandidate> _named = [];
    private readonly Queue<string> _names = new();
    private string? _ufrag;
    private int _signaled;
    private int _reflexive;

    /// <summary>The candidates whose address is known.</summary>
    public Dictionary<UdpAddress, IceCandidate>.ValueCollection Known => _known.Values;

    /// <summary>Takes a candidate that was signalled; before <see cref="Begin"/> it waits.</summary>
    /// <returns>False if it is unusable or the limit is reached.</returns>
    public bool Add(IceCandidate candidate)
    {
        bool isSupported = candidate.Protocol == "udp" && candidate.Component == 1;
        if (!isSupported || _signaled >= options.MaxRemoteCandidates || (candidate.HostName is null && !IsTriable(candidate.Address)))
        {
            counters.IgnoredCandidates++;
            return false;
        }

        _signaled++;
        if (_ufrag is null)
            _early.Add(candidate);
        else
            Take(candidate);
        return true;
    }

    /// <summary>Replaces every candidate, signalled or learnt, with the current list of the other side.</summary>
    public void Replace(IEnumerable<IceCandidate> candidates)
    {
        string? ufrag = _ufrag;
        Clear();
        _ufrag = ufrag;
        foreach (IceCandidate candidate in candidates)
            Add(candidate);
    }

    public bool Contains(UdpAddress address) => _known.ContainsKey(address);

    /// <summary>The user name of the other side is known; candidates that belong to another one are ignored.</summary>
    public void Begin(string ufrag)
    {
        _ufrag = ufrag;
        foreach (var candidate in _early)
            Take(candidate);
        _early.Clear();
    }

    /// <summary>A name that is to be resolved.</summary>
    public bool TryTakeName(out string name) => _names.TryDequeue(out name!);

    /// <summary>A name is resolved.</summary>
    public void Resolve(string name, IPAddress address)
    {
        foreach (var candidate in _named.FindAll(c => string.Equals(c.HostName, name, StringComparison.OrdinalIgnoreCase)))
        {
            var resolved = candidate with { HostName = null, Address = UdpAddress.From(address, candidate.NamePort) };
            if (IsTriable(resolved.Address))
                Take(resolved);
        }
    }

    /// <summary>Returns the candidate for the source of a check, adding a peer-reflexive one if needed.</summary>
    /// <param name="priority">The check's PRIORITY attribute.</param>
    /// <returns>The candidate; null if too many were learnt in this way.</returns>
    public IceCandidate? Learn(UdpAddress address, uint priority)
    {
        if (_known.TryGetValue(address, out var known))
            return known;
        if (_reflexive >= options.MaxPeerReflexive)
        {
            counters.IgnoredCandidates++;
            return null;
        }

        _reflexive++;
        known = new($"prflx{_reflexive}", 1, priority, address, IceCandidateType.PeerReflexive);
        _known.Add(address, known);
        return known;
    }

    /// <summary>A link-local address needs an interface, so it is tried on each interface that has such an address.</summary>
    public void Scope(IceCandidate local)
    {
        if (!IsLinkLocal(local.Address) || local.Address.Scope == 0)
            return;
        foreach (var remote in _known.Values.Where(r => IsWithoutScope(r.Address)).ToArray())
            AddAddress(remote with { Address = remote.Address with { Scope = local.Address.Scope } });
    }

    /// <summary>A candidate to try, with an address that was not known before.</summary>
    public bool TryTakeNew([NotNullWhen(true)] out IceCandidate? candidate) => _new.TryDequeue(out candidate);

    /// <summary>Whether nothing can be sent there: a link-local address without its interface.</summary>
    public static bool IsWithoutScope(UdpAddress address) => IsLinkLocal(address) && address.Scope == 0;

    /// <summary>Removes all candidates, for an ICE restart.</summary>
    public void Clear()
    {
        _known.Clear();
        _new.Clear();
        _early.Clear();
        _named.Clear();
        _names.Clear();
        _ufrag = null;
        _signaled = 0;
        _reflexive = 0;
    }

    private void Take(IceCandidate candidate)
    {
        if (candidate.Ufrag is { } ufrag && ufrag != _ufrag)
        {
            counters.IgnoredCandidates++;
        }
        else if (candidate.HostName is { } name)
        {
            TakeNamed(candidate, name);
        }
        else if (IsWithoutScope(candidate.Address))
        {
            _known.TryAdd(candidate.Address, candidate);
            foreach (var local in locals.All)
                Scope(local);
        }
        else
        {
            AddAddress(candidate);
        }
    }

    private void TakeNamed(IceCandidate candidate, string name)
    {
        if (!name.EndsWith(".local", StringComparison.OrdinalIgnoreCase) || _named.Count >= MaxNames)
        {
            counters.IgnoredCandidates++;
            return;
        }

        if (!_names.Contains(name))
            _names.Enqueue(name);
        _named.Add(candidate);
    }

    private void AddAddress(IceCandidate candidate)
    {
        if (_known.TryGetValue(candidate.Address, out var known) && known.Type != IceCandidateType.PeerReflexive)
            return;
        _known[candidate.Address] = candidate;
        _new.Enqueue(candidate);
    }

    private bool IsTriable(UdpAddress address)
    {
        if (address.Port == 0 || (address.IsLoopback && !options.AllowLoopback))
            return false;
        return address.IsIPv4
            ? (uint)address.Ip is not 0 and < 0xE000_0000
            : address.Ip != 0 && (byte)(address.Ip >> 120) != 0xFF;
    }

    private static bool IsLinkLocal(UdpAddress address) => !address.IsIPv4 && (uint)(address.Ip >> 118) == 0xFE80 >> 6;
}

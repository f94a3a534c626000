using System.Collections.Immutable;
using System.Globalization;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Gathers server-reflexive and relayed candidates from an endpoint's STUN and TURN servers, and carries TURN traffic. Runs on the endpoint's thread.
/// </summary>
internal sealed class IceServers : IDisposable
{
    private const int ServerReflexivePreference = 65_535;

    private readonly List<StunServer> _stuns = [];
    private readonly List<TurnRelay> _relays = [];
    private readonly byte[] _buffer = new byte[Math.Max(TurnClient.MaxDatagram, 9_000)];
    private readonly ServerResolver _resolver;
    private readonly IIceServerHost _host;
    private readonly RandomFill _random;
    private readonly UdpAddress _local;
    private UdpAddress? _guessed;
    private int _lastRelayNumber;
    private bool _isStarted;
    private bool _isOver;
    private volatile bool _isMapped;
    private volatile TurnFault? _turnFault;

    /// <exception cref="FormatException">A URL cannot be used; the message names it.</exception>
    public IceServers(ImmutableArray<IceServer> servers, UdpAddress local, RandomFill random, IIceServerHost host)
    {
        _local = local;
        _random = random;
        _host = host;
        _resolver = new(local, host);
        foreach (IceServer server in servers)
        {
            foreach (IceServerAddress address in server.Parse())
                Add(server, address, isProvided: false);
        }
    }

    /// <summary>When <see cref="OnDeadline"/> is due.</summary>
    public long Due { get; private set; } = Deadline.None;

    /// <summary>The candidates gathered so far.</summary>
    public ImmutableArray<IceCandidate> Candidates { get; private set; } = [];

    /// <summary>Whether a server has reported the socket's public address. From any thread.</summary>
    public bool IsMapped => _isMapped;

    /// <summary>The failure of a TURN server, unless another one works. From any thread.</summary>
    public TurnFault? TurnFault => _turnFault;

    /// <summary>Starts gathering; called for the first connection.</summary>
    public void Start()
    {
        if (_isStarted)
            return;
        _isStarted = true;
        _stuns.ForEach(Begin);
        _relays.ForEach(Begin);
    }

    /// <summary>Replaces the provided servers. An allocation on a server that stays is kept; the next one uses the new credentials.</summary>
    public void Provide(long now, ProvidedServers provided)
    {
        if (_isOver)
            return;
        Dictionary<IceServerAddress, IceServer> wanted = [];
        foreach (IceServer server in provided.Servers)
        {
            foreach (IceServerAddress address in server.Parse())
                wanted[address] = server;
        }

        foreach (StunServer stun in _stuns.Where(stun => !wanted.Remove(stun.Address) && stun.IsProvided).ToArray())
        {
            stun.Remove();
            _stuns.Remove(stun);
        }

        foreach (TurnRelay relay in _relays.ToArray())
        {
            bool stays = wanted.Remove(relay.Address, out IceServer? server);
            if (relay.IsProvided && stays)
                relay.Renew(now, server!);
            else if (relay.IsProvided)
                Remove(now, relay);
        }

        foreach ((IceServerAddress address, IceServer server) in wanted)
            Add(server, address, isProvided: true);
        _guessed = provided.PublicAddress is { } ip && UdpAddress.From(ip, _local.Port) is { IsLoopback: false } guessed
            && !_local.IsLoopback && (guessed.IsIPv4 || !_local.IsIPv4)
                ? guessed
                : null;
        Update(now);
    }

    /// <summary>A connection looks for a path, and needs a public address whose NAT mapping has not expired.</summary>
    public void Refresh(long now)
    {
        foreach (StunServer stun in _stuns)
            stun.Probe?.Refresh(now);
        UpdateDeadline();
    }

    /// <summary>Our address may have changed: asks the STUN servers again, and replaces allocations that no longer work.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="hasNetworkChanged">Whether a change was observed, in which case failed servers are retried too.</param>
    public void Verify(long now, bool hasNetworkChanged)
    {
        if (!_isStarted || _isOver)
            return;
        foreach (StunServer stun in _stuns)
        {
            stun.Probe?.Start(now);
            if (hasNetworkChanged)
                _ = _resolver.TryResolveAsync(stun, null, (then, where) => Probe(then, stun, where));
        }

        foreach (TurnRelay relay in _relays)
            relay.Verify(now, retryFailed: hasNetworkChanged);
        Update(now);
    }

    /// <summary>Handles a datagram if it comes from a STUN or TURN server.</summary>
    public bool Receive(long now, UdpAddress from, Span<byte> datagram)
    {
        // STUN comes first and matches by transaction id, because one address and port often serve both STUN and TURN.
        foreach (StunServer stun in _stuns)
        {
            if (stun.Probe?.Receive(now, from, datagram) != true)
                continue;
            Update(now);
            return true;
        }

        foreach (TurnRelay relay in _relays)
        {
            if (!relay.Owns(from))
                continue;
            OnTurnMessage(now, relay, datagram);
            return true;
        }

        return false;
    }

    /// <summary>Passes a datagram on through a relay, or drops it if that was removed.</summary>
    public void Send(long now, IcePath path, ReadOnlySpan<byte> datagram)
    {
        foreach (TurnRelay relay in _relays)
        {
            if (relay.Number != path.Relay)
                continue;
            int length = relay.Client?.Wrap(now, path.Remote, datagram, _buffer) ?? 0;
            if (length > 0)
                relay.Send(_buffer.AsSpan(0, length), _host);
            Drain(now, relay);
        }

        UpdateDeadline();
    }

    /// <summary>Handles retransmissions, refreshes and timeouts.</summary>
    public void OnDeadline(long now)
    {
        foreach (TurnRelay relay in _relays)
        {
            relay.Client?.OnDeadline(now);
            if (relay.TakeRetry(now))
                Begin(relay);
        }

        Update(now);
    }

    /// <summary>Releases the TURN allocations.</summary>
    public void Close(long now)
    {
        _isOver = true;
        _stuns.ForEach(stun => stun.Remove());
        _relays.ForEach(relay => Release(now, relay));
    }

    /// <summary>Closes the dedicated transports to TURN servers.</summary>
    public void Dispose() => _relays.ForEach(relay => relay.Dispose());

    /// <summary>Completes when the dedicated transports have flushed and closed; at most a second after <see cref="Dispose"/>.</summary>
    public Task WaitForCloseAsync() => Task.WhenAll(_relays.Select(relay => relay.Ended));

    private void Add(IceServer server, IceServerAddress address, bool isProvided)
    {
        if (address.IsTurn)
            _relays.Add(new(++_lastRelayNumber, server, address, _local, _random) { IsProvided = isProvided });
        else
            _stuns.Add(new(address, isProvided));
        if (_isStarted && address.IsTurn)
            Begin(_relays[^1]);
        else if (_isStarted)
            Begin(_stuns[^1]);
    }

    private void Remove(long now, TurnRelay relay)
    {
        Release(now, relay);
        relay.Dispose();
        _relays.Remove(relay);
    }

    private void Release(long now, TurnRelay relay)
    {
        relay.Remove(now);
        Drain(now, relay);
    }

    private void Begin(StunServer stun) => _ = _resolver.ResolveAsync(stun, null, (now, where) => Probe(now, stun, where));

    private void Begin(TurnRelay relay)
    {
        if (relay.Next is { } next)
            _resolver.Deliver(relay, [next], Allocate);
        else
            _ = _resolver.ResolveAsync(relay, relay.Client?.Server, Allocate);

        void Allocate(long now, IPEndPoint[] where)
        {
            relay.Begin(now, where, _host, (then, message) => OnTransportMessage(then, relay, message), Update);
            Update(now);
        }
    }

    private void Probe(long now, StunServer stun, IPEndPoint[] where)
    {
        if (stun.Probe is null)
        {
            stun.Probe = new(UdpAddress.From(where[0]), _random);
            stun.Probe.Start(now);
        }

        stun.Probe.ChangeServer(now, [.. where.Select(UdpAddress.From)]);
        Update(now);
    }

    private void OnTransportMessage(long now, TurnRelay relay, byte[] message)
    {
        if (!relay.IsRemoved)
            OnTurnMessage(now, relay, message);
    }

    private void OnTurnMessage(long now, TurnRelay relay, Span<byte> message)
    {
        TurnClient client = relay.Client!;
        if (client.TryUnwrap(message, out UdpAddress peer, out Span<byte> data))
            _host.OnRelayedDatagram(new(peer, relay.Number), data);
        else if (client.Receive(now, message))
            Update(now);
    }

    private void Update(long now)
    {
        if (_isOver)
            return;
        foreach (StunServer stun in _stuns)
            Drain(now, stun);
        foreach (TurnRelay relay in _relays)
        {
            Drain(now, relay);
            if (relay.UpdateState(now))
                _host.Warn(relay.Client!.Failure!);
        }

        UpdateDeadline();
        UdpAddress[] mapped =
        [
            .. _stuns.Select(stun => stun.Probe?.Mapped)
                .Concat(_relays.Where(relay => relay.IsOnSocket).Select(relay => relay.Client?.Mapped))
                .OfType<UdpAddress>(),
        ];
        _isMapped = mapped.Length > 0;
        _turnFault = _relays.Exists(static relay => relay.Client?.State == TurnState.Allocated)
            ? null
            : _relays.Find(static relay => relay.Fault is not null)?.Fault;
        ImmutableArray<IceCandidate> found = BuildCandidates(_guessed is { } guessed ? [.. mapped, guessed] : mapped);
        if (found.SequenceEqual(Candidates))
            return;
        Candidates = found;
        _host.Announce(now);
    }

    private ImmutableArray<IceCandidate> BuildCandidates(UdpAddress[] mapped)
    {
        var found = ImmutableArray.CreateBuilder<IceCandidate>();
        foreach (UdpAddress address in mapped.Distinct())
        {
            found.Add(new(
                string.Create(CultureInfo.InvariantCulture, $"s{found.Count}"),
                1,
                IceCandidate.PriorityOf(IceCandidateType.ServerReflexive, ServerReflexivePreference - found.Count),
                address,
                IceCandidateType.ServerReflexive)
            {
                Related = UdpAddress.From(IPAddress.Any, 0),
            });
        }

        foreach (TurnRelay relay in _relays)
        {
            if (relay.Client is not { State: TurnState.Allocated } client)
                continue;
            found.Add(new(
                string.Create(CultureInfo.InvariantCulture, $"r{relay.Number}"),
                1,
                IceCandidate.PriorityOf(IceCandidateType.Relayed, ServerReflexivePreference - relay.Number),
                client.Relayed,
                IceCandidateType.Relayed)
            {
                Relay = relay.Number,
                Related = UdpAddress.From(IPAddress.Any, 0),
            });
        }

        return found.ToImmutable();
    }

    private void Drain(long now, StunServer stun)
    {
        if (stun.Probe is not { } probe)
            return;
        for (int length; (length = probe.Poll(now, _buffer)) > 0;)
            _host.Send(probe.Server, _buffer.AsSpan(0, length));
        if (probe.TryTakeFailure(out string? failure) && !stun.IsQuiet)
            _host.Warn(failure);
        if (probe.TakeShouldResolve())
            _ = _resolver.TryResolveAsync(stun, probe.Server, (then, where) => Probe(then, stun, where));
    }

    private void Drain(long now, TurnRelay relay)
    {
        for (int length; (length = relay.Client?.Poll(now, _buffer) ?? 0) > 0;)
            relay.Send(_buffer.AsSpan(0, length), _host);
    }

    private void UpdateDeadline()
    {
        long due = Deadline.None;
        foreach (StunServer stun in _stuns)
            due = Math.Min(due, stun.Probe?.Deadline ?? Deadline.None);
        foreach (TurnRelay relay in _relays)
            due = Math.Min(due, relay.Due);
        Due = due;
    }
}

using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Maintains an allocation on one TURN server, with retries, backoff and redirects after failures. Runs on the endpoint's thread.</summary>
/// <param name="number">Its <see cref="IcePath.Relay"/>; the same for every allocation, so that the path stays usable.</param>
/// <param name="server">The server's credentials.</param>
/// <param name="address">How it is reached.</param>
/// <param name="local">Where the endpoint is bound.</param>
/// <param name="random">For transaction ids.</param>
internal sealed class TurnRelay(int number, IceServer server, IceServerAddress address, UdpAddress local, RandomFill random)
    : IEndpointServer, IDisposable
{
    private const long Second = 1_000_000;

    /// <summary>The delay before replacing an allocation that had worked for a while: short enough for the connections on it to survive.</summary>
    private const long ReallocateDelay = Second;

    /// <summary>The initial backoff after any other failure; it doubles up to <see cref="MaxBackoff"/>.</summary>
    private const long InitialBackoff = 30 * Second;

    private const long MaxBackoff = 300 * Second;

    /// <summary>The retry delay while the server is out of capacity or quota.</summary>
    private const long CapacityRetryDelay = 60 * Second;

    /// <summary>The lifetime of an allocation that is not refreshed (RFC 8656 §3.2), and so how long its port is avoided.</summary>
    private const long StaleAllocationLifetime = 600 * Second;

    /// <summary>The maximum number of consecutive ALTERNATE-SERVER redirects.</summary>
    private const int MaxRedirections = 5;

    /// <summary>How long a UDP address may stay silent before the name's next one is tried: three transmissions of a request.</summary>
    private const long AddressTimeout = 3 * Second / 2;

    private readonly List<UdpAddress> _redirectedBy = [];
    private Queue<IPEndPoint> _untried = [];
    private IceServer _server = server;
    private ITurnTransport? _transport;
    private long _ownPortUntil;
    private long _backoff = InitialBackoff;
    private long _allocatedAt = Deadline.None;
    private bool _isFailureHandled;
    private bool _isTryingAddresses;
    private volatile bool _isRemoved;

    public int Number { get; } = number;

    public IceServerAddress Address { get; } = address;

    /// <summary>Whether it is one of <see cref="ProvidedServers"/>.</summary>
    public bool IsProvided { get; init; }

    public bool IsRemoved => _isRemoved;

    /// <summary>Null before the server's name was resolved.</summary>
    public TurnClient? Client { get; private set; }

    /// <summary>Why the server cannot be used. It is kept during retries, until an allocation succeeds.</summary>
    public TurnFault? Fault { get; private set; }

    /// <summary>The address for the next attempt; null to resolve the server's name again.</summary>
    public IPEndPoint? Next { get; private set; }

    /// <summary>Whether the server is reached from the endpoint's socket.</summary>
    public bool IsOnSocket => _transport is null;

    /// <summary>When to retry; none while the server works, or if only new credentials would help.</summary>
    public long RetryAt { get; private set; } = Deadline.None;

    /// <summary>Completes when the dedicated transport has closed; at most a second after <see cref="Dispose"/>.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>When <see cref="TurnClient.OnDeadline"/> or the next try is due.</summary>
    public long Due => Math.Min(RetryAt, Client?.Deadline ?? Deadline.None);

    /// <summary>Whether datagrams from there are the server's.</summary>
    public bool Owns(UdpAddress from) => IsOnSocket && Client is { } client && client.Server == from;

    /// <summary>Asks the server for an allocation, the first or another one.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="where">The server's resolved addresses, the preferred one first.</param>
    /// <param name="host">Posts the dedicated transport's events to the endpoint's thread.</param>
    /// <param name="onMessage">Receives the messages of a dedicated transport.</param>
    /// <param name="changed">Called when the dedicated transport has failed.</param>
    public void Begin(long now, IPEndPoint[] where, IIceServerHost host, Action<long, byte[]> onMessage, Action<long> changed)
    {
        _transport?.Dispose();
        _transport = Address.IsTcp ? new TurnConnection(Address.IsTls ? Address.Host : null)
            : now < _ownPortUntil ? new TurnUdpTransport(local.ToIP())
            : null;
        Client = new(UdpAddress.From(where[0]), _server.Username!, _server.Credential!, Address.IsTcp, random);
        Next = null;
        RetryAt = Deadline.None;
        _allocatedAt = Deadline.None;
        _isFailureHandled = false;
        _isTryingAddresses = false;
        Client.Start(now);

        // TCP races the addresses itself. Over UDP the first one is also tried last, with the full timeout, because it may only be slow.
        if (where.Length > 1 && !Address.IsTcp)
            _untried = new([.. where[1..], where[0]]);
        if (_untried.TryDequeue(out IPEndPoint? next))
        {
            Next = next;
            RetryAt = now + AddressTimeout;
            _isTryingAddresses = true;
        }

        if (_transport is not { } link)
            return;
        TurnClient client = Client;
        Ended = link.RunAsync(
            where, message => host.Post(then => OnMessage(then, message)), reason => host.Post(then => OnTransportClosed(then, reason)));

        void OnMessage(long then, byte[] message)
        {
            link.OnProcessed();
            // A replaced transport may still deliver messages.
            if (Client == client)
                onMessage(then, message);
        }

        void OnTransportClosed(long then, string reason)
        {
            if (Client != client)
                return;
            client.Fail(reason);
            changed(then);
        }
    }

    /// <summary>Takes credentials for the next allocation, and tries them at once if the old ones were refused.</summary>
    public void Renew(long now, IceServer renewed)
    {
        if (Client is { State: TurnState.Failed, Remedy: TurnRemedy.Credentials } && renewed.Credential != _server.Credential)
            RetryAt = now;
        _server = renewed;
    }

    /// <summary>Our address may have changed, and an allocation is bound to the old one.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="retryFailed">Whether a server that failed is tried again without its pause.</param>
    public void Verify(long now, bool retryFailed)
    {
        Client?.Verify(now);
        if (retryFailed && RetryAt != Deadline.None)
        {
            _backoff = InitialBackoff;
            RetryAt = now;
        }
    }

    /// <summary>Releases the allocation permanently.</summary>
    public void Remove(long now)
    {
        _isRemoved = true;
        Client?.Close(now);
    }

    /// <summary>Updates the fault and the retry time from the allocation's state.</summary>
    /// <returns>Whether it has just failed and no alternative is tried immediately.</returns>
    public bool UpdateState(long now)
    {
        if (_isTryingAddresses)
        {
            if (!Client!.HasResponded)
                return false;
            Next = null;
            RetryAt = Deadline.None;
            _isTryingAddresses = false;
            _untried.Clear();
        }

        if (Client?.State == TurnState.Allocated && _allocatedAt == Deadline.None)
        {
            _allocatedAt = now;
            Fault = null;
            _redirectedBy.Clear();
        }

        if (Client?.State != TurnState.Failed || _isFailureHandled)
            return false;
        _isFailureHandled = true;
        _transport?.Dispose();
        if (TryAlternative(now, Client))
        {
            RetryAt = now;
            return false;
        }

        _redirectedBy.Clear();
        Fault = new(Address, Client.Remedy == TurnRemedy.Credentials, IsProvided);
        RetryAt = Client.Remedy switch
        {
            TurnRemedy.Credentials => Deadline.None,
            TurnRemedy.WaitForCapacity => now + CapacityRetryDelay,
            _ => now + NextBackoff(now),
        };
        return true;
    }

    /// <summary>Whether it is time to try again; true once.</summary>
    public bool TakeRetry(long now)
    {
        if (now < RetryAt)
            return false;
        RetryAt = Deadline.None;
        return true;
    }

    /// <summary>Sends the client's pending messages.</summary>
    public void Send(ReadOnlySpan<byte> message, IIceServerHost host)
    {
        if (_transport is { } link)
            link.Send(message);
        else
            host.Send(Client!.Server, message);
    }

    /// <inheritdoc />
    public void Dispose() => _transport?.Dispose();

    private bool TryAlternative(long now, TurnClient client)
    {
        if (client.Remedy == TurnRemedy.AnotherAllocation)
            return true;
        if (client.Remedy == TurnRemedy.AnotherPort && now >= _ownPortUntil)
        {
            _ownPortUntil = now + StaleAllocationLifetime;
            Next = client.Server.ToEndPoint();
            return true;
        }

        if (client.Remedy != TurnRemedy.AnotherServer || _redirectedBy.Count == MaxRedirections)
            return false;
        _redirectedBy.Add(client.Server);
        if (_redirectedBy.Contains(client.Alternate) || !IsAcceptableAlternate(client.Server, client.Alternate))
            return false;
        Next = client.Alternate.ToEndPoint();
        return true;
    }

    // An alternate server must have the same address family (RFC 8489 §14.15), and must not point at this machine or a link-local address.
    private static bool IsAcceptableAlternate(UdpAddress server, UdpAddress alternate)
    {
        IPAddress ip = alternate.ToIP();
        return alternate.IsIPv4 == server.IsIPv4
            && (!alternate.IsLoopback || server.IsLoopback)
            && !LocalNetwork.IsLinkLocal(ip)
            && !IsUnspecifiedOrMulticast(ip);
    }

    private static bool IsUnspecifiedOrMulticast(IPAddress ip) =>
        ip.Equals(IPAddress.IPv6Any)
            || ip.IsIPv6Multicast || (ip.AddressFamily == AddressFamily.InterNetwork && ip.GetAddressBytes()[0] is 0 or >= 224);

    private long NextBackoff(long now)
    {
        bool wasStable = _allocatedAt != Deadline.None && now - _allocatedAt >= InitialBackoff;
        long pause = wasStable ? ReallocateDelay : _backoff;
        _backoff = wasStable ? InitialBackoff : Math.Min(2 * _backoff, MaxBackoff);
        return pause;
    }
}

using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Sends Binding requests to one STUN server to learn the socket's server-reflexive address. It asks again only when the address is needed.
/// </summary>
internal sealed class StunProbe(UdpAddress server, RandomFill random)
{
    private const long FirstRetransmit = 500_000;
    private const long MaxRetransmit = 8_000_000;
    private const int MaxAttempts = 7;
    private const long FreshFor = 20_000_000;
    private const long FirstRetryDelay = 60_000_000;
    private const long MaxRetryDelay = 3_600_000_000;

    private readonly byte[] _id = new byte[Stun.TransactionBytes];
    private UdpAddress[] _addresses = [server];
    private long _retransmit;
    private long _retryDelay = FirstRetryDelay;
    private long _freshUntil;
    private int _attempts;
    private string? _reportedFailure;
    private bool _shouldResolve;

    /// <summary>The address of the latest request or response.</summary>
    public UdpAddress Server { get; private set; } = server;

    /// <summary>Our address as the server sees it; null before it answered. May change while running.</summary>
    public UdpAddress? Mapped { get; private set; }

    /// <summary>The reason for the last failure. After a timeout, requests are retried after a minute, then less and less often.</summary>
    public string? Failure { get; private set; }

    /// <summary>When <see cref="Poll"/> has something, microseconds.</summary>
    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    /// <summary>Returns <see cref="Failure"/> if it has changed since the last call.</summary>
    public bool TryTakeFailure([NotNullWhen(true)] out string? failure)
    {
        failure = Failure;
        bool isNew = failure is not null && failure != _reportedFailure;
        _reportedFailure = failure;
        return isNew;
    }

    /// <summary>Whether the server has failed since the last call, so that its name should be resolved again.</summary>
    public bool TakeShouldResolve()
    {
        bool was = _shouldResolve;
        _shouldResolve = false;
        return was;
    }

    /// <summary>Sets the server's addresses, which retransmissions try in turn. Unless one is new, the current backoff stays.</summary>
    public void ChangeServer(long now, UdpAddress[] addresses)
    {
        bool hasNew = addresses.Except(_addresses).Any();
        _addresses = addresses;
        if (hasNew)
            Start(now);
    }

    public void Start(long now)
    {
        random(_id);
        _attempts = 0;
        _retransmit = FirstRetransmit;
        Deadline = now;
    }

    /// <summary>The address is about to be used: asks again, unless a request is under way or its outcome is recent.</summary>
    public void Refresh(long now)
    {
        if (_attempts == 0 && now >= _freshUntil)
            Start(now);
    }

    /// <summary>Handles a datagram from the server.</summary>
    /// <returns>Whether it was the answer.</returns>
    public bool Receive(long now, UdpAddress from, ReadOnlySpan<byte> datagram)
    {
        if (!_addresses.Contains(from) || _attempts == 0 || !StunReader.TryParse(datagram, out var message) || message.Method != StunMethod.Binding
            || !message.Transaction.SequenceEqual(_id))
            return false;
        Server = from;

        // The next request starts here. The other family stays a fallback, or one lost request would cost the preferred family's candidate.
        if (from.IsIPv4 == _addresses[0].IsIPv4 && from != _addresses[0])
            _addresses = [from, .. _addresses.Where(address => address != from)];
        if (message.Class == StunClass.Success && message.TryGetXorAddress(StunAttribute.XorMappedAddress, out var mapped))
        {
            Mapped = mapped;
            Failure = null;
        }
        else if (message.Class == StunClass.Error)
        {
            Fail($"refused a binding request with error {message.ErrorCode}; it may ask for credentials, or not be a STUN server");
        }
        else
        {
            return false;
        }

        Start(now);
        Deadline = WebRtc.Deadline.None;
        _freshUntil = now + FreshFor;
        _retryDelay = FirstRetryDelay;
        return true;
    }

    /// <summary>Writes a request to <see cref="Server"/> if one is due.</summary>
    /// <returns>Its length, or 0.</returns>
    public int Poll(long now, Span<byte> datagram)
    {
        if (now < Deadline)
            return 0;
        if (_attempts >= MaxAttempts)
        {
            Fail($"did not answer {MaxAttempts} requests; check its address and that the firewall allows UDP");
            Start(now);
            Deadline = now + _retryDelay;
            _freshUntil = now + FirstRetryDelay;
            _retryDelay = Math.Min(2 * _retryDelay, MaxRetryDelay);
            return 0;
        }

        Server = _addresses[Math.Max(0, _attempts - 1) % _addresses.Length];      // the first address gets two tries
        _attempts++;
        Deadline = now + _retransmit;
        _retransmit = Math.Min(_retransmit * 2, MaxRetransmit);
        var writer = new StunWriter(datagram, StunMethod.Binding, StunClass.Request, _id);
        writer.Fingerprint();
        return writer.Length;
    }

    private void Fail(string what)
    {
        Failure = $"STUN server {Server} {what}";
        _shouldResolve = true;
    }
}

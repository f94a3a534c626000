using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.WebRtc;

/// <summary>One WebRTC connection with data channels and no media. Members may be called from any thread and never block.</summary>
/// <remarks>
/// One side calls <see cref="TryOffer"/> and signals the offer that its observer receives. The other side passes it to <see cref="TryAnswer"/>, and
/// the answer goes back to <see cref="TryAccept"/>. All connections of an endpoint share its socket and its thread.
/// </remarks>
public sealed class PeerConnection : IDisposable
{
    private readonly RtcEngine _engine;
    private readonly Negotiation _negotiation;
    private readonly SendBudget _budget;
    private readonly Lock _negotiating = new();
    private long _fullSends;

    internal PeerConnection(RtcEngine engine, IPeerConnectionObserver observer, Roaming? roaming)
    {
        _engine = engine;
        _budget = new(engine.Options.SendLimit, engine.Options.LowWater);
        SdpExtensions? extensions = roaming is null ? null : new(InitChunk.Create(SessionChannels.SctpOptionsOf(engine.Options), engine.Random));
        _negotiation = new(engine.Random, engine.Fingerprint, engine.Options.MaxMessageBytes, extensions);
        Driver = new(engine, this, observer, _budget, roaming);
    }

    /// <summary>The SHA-256 fingerprint of the local certificate, 32 bytes; the same for all connections of an endpoint.</summary>
    public ReadOnlyMemory<byte> LocalFingerprint => _engine.Fingerprint.Hash.ToArray();

    /// <summary>
    /// The certificate fingerprint from the remote description; empty before that is applied. It is verified once a channel is open.
    /// </summary>
    public ReadOnlyMemory<byte> RemoteFingerprint { get; private set; }

    /// <summary>Bytes accepted and not yet acknowledged by the remote peer, including <c>64</c> bytes of overhead per message.</summary>
    public long BufferedBytes => _budget.Waiting;

    /// <inheritdoc cref="SendBudget.SentBytes" />
    internal long SentBytes => _budget.SentBytes;

    /// <inheritdoc cref="ConnectionDriver.PartialBytes" />
    internal long PartialBytes => Driver.PartialBytes;

    /// <summary>Sends refused because <see cref="RtcOptions.SendLimit"/> was reached.</summary>
    public long FullSends => Interlocked.Read(ref _fullSends);

    /// <inheritdoc cref="ConnectionDriver.Path" />
    internal PathStatus? Path => Driver.Path;

    /// <summary>The state of this connection on the endpoint's thread.</summary>
    internal ConnectionDriver Driver { get; }

    /// <summary>Creates an offer, or restarts ICE on an open connection. The observer receives the offer.</summary>
    public bool TryOffer([NotNullWhen(false)] out string? fault)
    {
        lock (_negotiating)
        {
            if (!_negotiation.TryOffer(out string? sdp, out fault))
                return false;
            IceCredentials local = _negotiation.Local;
            (string, int) section = _negotiation.Section;
            _engine.Post(Driver, now => Driver.SetLocalDescription(now, local, section, isOffer: true, sdp, remote: null));
            return true;
        }
    }

    /// <summary>Applies an initial or subsequent remote offer. The observer receives the answer.</summary>
    /// <param name="offer">A session description.</param>
    /// <param name="fault">On failure, what is wrong with the offer; the connection is unchanged.</param>
    public bool TryAnswer(string offer, [NotNullWhen(false)] out string? fault)
    {
        ArgumentNullException.ThrowIfNull(offer);
        lock (_negotiating)
        {
            if (!_negotiation.TryAnswer(offer, out string? sdp, out RemoteParameters? remote, out fault))
                return false;
            RemoteFingerprint = remote.Fingerprint.Hash.ToArray();
            IceCredentials local = _negotiation.Local;
            (string, int) section = _negotiation.Section;
            _engine.Post(Driver, now => Driver.SetLocalDescription(now, local, section, isOffer: false, sdp, remote));
            return true;
        }
    }

    /// <summary>Applies the remote answer to the local offer.</summary>
    /// <param name="answer">A session description.</param>
    /// <param name="fault">On failure, what is wrong with the answer; the connection is unchanged.</param>
    public bool TryAccept(string answer, [NotNullWhen(false)] out string? fault)
    {
        ArgumentNullException.ThrowIfNull(answer);
        lock (_negotiating)
        {
            if (!_negotiation.TryAccept(answer, out RemoteParameters? remote, out fault))
                return false;
            RemoteFingerprint = remote.Fingerprint.Hash.ToArray();
            _engine.Post(Driver, now => Driver.SetRemoteDescription(now, remote));
            return true;
        }
    }

    /// <summary>Adds a remote ICE candidate; an unusable one is ignored.</summary>
    /// <param name="candidate">The SDP attribute, <c>candidate:…</c>.</param>
    /// <param name="ufrag">The candidate's ICE username fragment, if known. A candidate of another description is ignored.</param>
    public void AddCandidate(string candidate, string? ufrag)
    {
        ArgumentNullException.ThrowIfNull(candidate);
        _engine.Post(Driver, _ => Driver.AddCandidate(candidate, ufrag));
    }

    /// <summary>Creates an ordered, reliable channel. It opens once the connection is established, and the observer is notified.</summary>
    /// <exception cref="ArgumentException">The label or the protocol has more than 65,535 bytes of UTF-8.</exception>
    public DataChannel CreateChannel(string label, string protocol = "")
    {
        ArgumentNullException.ThrowIfNull(label);
        ArgumentNullException.ThrowIfNull(protocol);
        Dcep.Check(label, nameof(label));
        Dcep.Check(protocol, nameof(protocol));
        var channel = new DataChannel(this, label, protocol);
        _engine.Post(Driver, now => Driver.Open(now, channel));
        return channel;
    }

    /// <summary>Returns bytes to the receive window after a message of this length has been processed.</summary>
    public void Release(int bytes) => Driver.Release(bytes);

    /// <summary>
    /// Closes the connection gracefully. Queued messages are sent first, within <see cref="RtcOptions.CloseTimeout"/>, and the remote peer is
    /// notified.
    /// </summary>
    public void Close() => _engine.Post(Driver, Driver.Close);

    /// <summary>Aborts the connection; the observer gets no more calls.</summary>
    public void Dispose()
    {
        if (Driver.Observer.TryMute())
            _engine.Post(Driver, _ => Driver.Abort("closed"));
    }

    /// <summary>Handles the data that the other side passed to <see cref="Roaming.Announce"/>.</summary>
    internal void ReplaceCandidates(IEnumerable<string> candidates) => _engine.Post(Driver, now => Driver.ReplaceCandidates(now, candidates));

    internal DataSend TrySend(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (Driver.IsOver)
            return DataSend.Closed;
        if (!_budget.TryCharge(message.Length + SendBudget.MessageCost))
        {
            Interlocked.Increment(ref _fullSends);
            return DataSend.Full;
        }

        _engine.Post(channel, message, isBinary);
        return DataSend.Sent;
    }

    /// <summary>Completes when the send buffer has space again. Call it before trying to send.</summary>
    internal Task WaitForSpaceAsync() => _budget.WaitForSpaceAsync();

    /// <inheritdoc cref="SendBudget.NotifyWhenSent" />
    internal void NotifyWhenSent(long total, Action callback) => _budget.NotifyWhenSent(total, callback);

    internal void CloseChannel(DataChannel channel) => _engine.Post(Driver, _ => Driver.CloseChannel(channel));
}

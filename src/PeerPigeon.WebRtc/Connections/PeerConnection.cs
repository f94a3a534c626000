using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.WebRtc;

/// <summary>One WebRTC connection with data channels and no media. Members may be called from any thread and never block.</summary>
/// <remarks>
/// One side calls <see cref="TryOffer"/>, the other <see cref="TryAnswer"/> with what the observer of the first was given,
/// and so on. All connections of an endpoint share its socket and its thread; none has a thread of its own.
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
        Live = new(engine, this, observer, _budget, roaming);
    }

    /// <summary>SHA-256 of our certificate, 32 bytes; the same for all connections of an endpoint.</summary>
    public ReadOnlyMemory<byte> LocalFingerprint => _engine.Fingerprint.Hash.ToArray();

    /// <summary>
    /// The hash of the certificate that the other side promised, and proved once a channel is open. Empty before its description came.
    /// </summary>
    public ReadOnlyMemory<byte> RemoteFingerprint { get; private set; }

    /// <summary>Bytes accepted and not yet acknowledged by the other side, <c>64</c> a message included.</summary>
    public long BufferedBytes => _budget.Waiting;

    /// <inheritdoc cref="SendBudget.SentBytes" />
    internal long SentBytes => _budget.SentBytes;

    /// <summary>Sends refused because <see cref="RtcOptions.SendLimit"/> was reached.</summary>
    public long FullSends => Interlocked.Read(ref _fullSends);

    /// <inheritdoc cref="LiveConnection.Path" />
    internal PathStatus? Path => Live.Path;

    /// <summary>What the endpoint's thread has of it.</summary>
    internal LiveConnection Live { get; }

    /// <summary>Begins as the side that offers, or restarts ICE on an open connection; the observer gets the offer.</summary>
    public bool TryOffer([NotNullWhen(false)] out string? fault)
    {
        lock (_negotiating)
        {
            if (!_negotiation.TryOffer(out string? sdp, out fault))
                return false;
            (IceCredentials local, (string, int) section) = (_negotiation.Local, _negotiation.Section);
            _engine.Post(Live, now => Live.Describe(now, local, section, isOffer: true, sdp, remote: null));
            return true;
        }
    }

    /// <summary>Takes an offer, the first or a later one; the observer gets the answer.</summary>
    /// <param name="offer">A session description.</param>
    /// <param name="fault">What is wrong with it; nothing changed then.</param>
    public bool TryAnswer(string offer, [NotNullWhen(false)] out string? fault)
    {
        ArgumentNullException.ThrowIfNull(offer);
        lock (_negotiating)
        {
            if (!_negotiation.TryAnswer(offer, out string? sdp, out RemoteTerms? remote, out fault))
                return false;
            RemoteFingerprint = remote.Fingerprint.Hash.ToArray();
            (IceCredentials local, (string, int) section) = (_negotiation.Local, _negotiation.Section);
            _engine.Post(Live, now => Live.Describe(now, local, section, isOffer: false, sdp, remote));
            return true;
        }
    }

    /// <summary>Takes the answer to our offer.</summary>
    /// <param name="answer">A session description.</param>
    /// <param name="fault">What is wrong with it; nothing changed then.</param>
    public bool TryAccept(string answer, [NotNullWhen(false)] out string? fault)
    {
        ArgumentNullException.ThrowIfNull(answer);
        lock (_negotiating)
        {
            if (!_negotiation.TryAccept(answer, out RemoteTerms? remote, out fault))
                return false;
            RemoteFingerprint = remote.Fingerprint.Hash.ToArray();
            _engine.Post(Live, now => Live.Accept(now, remote));
            return true;
        }
    }

    /// <summary>Takes a candidate of the other side; one that cannot be used is ignored.</summary>
    /// <param name="candidate">As in a description, <c>candidate:…</c>.</param>
    /// <param name="ufrag">Whose it is, where the other side says so; one of another description is ignored.</param>
    public void AddCandidate(string candidate, string? ufrag)
    {
        ArgumentNullException.ThrowIfNull(candidate);
        _engine.Post(Live, now => Live.AddCandidate(now, candidate, ufrag));
    }

    /// <summary>Makes a channel, ordered and reliable; the observer hears when it is open. Before the connection is open it waits for that.</summary>
    /// <exception cref="ArgumentException">The label or the protocol has more than 65,535 bytes of UTF-8.</exception>
    public DataChannel CreateChannel(string label, string protocol = "")
    {
        ArgumentNullException.ThrowIfNull(label);
        ArgumentNullException.ThrowIfNull(protocol);
        Dcep.Check(label, nameof(label));
        Dcep.Check(protocol, nameof(protocol));
        var channel = new DataChannel(this, label, protocol);
        _engine.Post(Live, now => Live.Open(now, channel));
        return channel;
    }

    /// <summary>Gives bytes of the receive window back: a message of this length was dealt with.</summary>
    public void Release(int bytes) => Live.Release(bytes);

    /// <summary>
    /// Ends the connection. What was accepted goes out first, within <see cref="RtcOptions.CloseTimeout"/>; the other side learns of it at once.
    /// </summary>
    public void Close() => _engine.Post(Live, Live.Close);

    /// <summary>Cuts the connection: the observer hears nothing more.</summary>
    public void Dispose()
    {
        if (Live.Observer.TryMute())
            _engine.Post(Live, _ => Live.End("closed"));
    }

    /// <summary>Takes what the other side passed to <see cref="Roaming.Announce"/>.</summary>
    internal void ReplaceCandidates(IEnumerable<string> candidates) => _engine.Post(Live, now => Live.ReplaceCandidates(now, candidates));

    internal DataSend TrySend(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (Live.IsOver)
            return DataSend.Closed;
        if (!_budget.TryCharge(message.Length + SendBudget.MessageCost))
        {
            Interlocked.Increment(ref _fullSends);
            return DataSend.Full;
        }

        _engine.Post(channel, message, isBinary);
        return DataSend.Sent;
    }

    /// <summary>Done when there is room again. Ask before trying to send.</summary>
    internal Task RoomAsync() => _budget.RoomAsync();

    internal void CloseChannel(DataChannel channel) => _engine.Post(Live, _ => Live.CloseChannel(channel));
}

using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>One connection of <see cref="RtcStack"/>, with the one channel that a link needs.</summary>
internal sealed class RtcStackConnection : IRtcConnection, IPeerConnectionObserver
{
    private readonly PeerConnection _connection;
    private readonly IRtcObserver _observer;
    private readonly Action _onReleased;
    private volatile DataChannel? _channel;
    private int _isReleased;

    public RtcStackConnection(RtcEndpoint endpoint, IRtcObserver observer, string remoteName, Roaming? roaming, Action onReleased)
    {
        _observer = observer;
        _onReleased = onReleased;
        _connection = endpoint.CreateConnection(this, roaming);
        _connection.Driver.RemoteName = remoteName;
    }

    public long BufferedBytes => _connection.BufferedBytes;

    /// <inheritdoc cref="PeerConnection.SentBytes" />
    public long SentBytes => _connection.SentBytes;

    /// <inheritdoc cref="PeerConnection.PartialBytes" />
    public long PartialBytes => _connection.PartialBytes;

    public ReadOnlyMemory<byte> LocalFingerprint => _connection.LocalFingerprint;

    public ReadOnlyMemory<byte> RemoteFingerprint => _channel is null ? default : _connection.RemoteFingerprint;

    /// <inheritdoc cref="PeerConnection.Path" />
    public PathStatus? Path => _connection.Path;

    /// <inheritdoc cref="PeerConnection.ReplaceCandidates" />
    public void ReplaceCandidates(IEnumerable<string> candidates) => _connection.ReplaceCandidates(candidates);

    public void Offer(string label)
    {
        _connection.CreateChannel(label);
        _connection.TryOffer(out _);
    }

    public string? Answer(string sdp) => _connection.TryAnswer(sdp, out string? fault) ? null : fault;

    public string? SetAnswer(string sdp) => _connection.TryAccept(sdp, out string? fault) ? null : fault;

    public void AddCandidate(string candidate, string? ufrag) => _connection.AddCandidate(candidate, ufrag);

    public SendOutcome TrySend(ReadOnlyMemory<byte> message, bool isBinary) => _channel?.TrySend(message, isBinary) switch
    {
        DataSend.Sent => SendOutcome.Sent,
        DataSend.Full => SendOutcome.Full,
        _ => SendOutcome.Closed,
    };

    /// <inheritdoc cref="PeerConnection.NotifyWhenSent" />
    public void NotifyWhenSent(long total, Action callback) => _connection.NotifyWhenSent(total, callback);

    public void Release(int bytes) => _connection.Release(bytes);

    public void Close() => _connection.Close();

    public void Dispose()
    {
        _connection.Dispose();
        ReleaseEndpoint();
    }

    void IPeerConnectionObserver.OnDescription(bool isOffer, string sdp) => _observer.OnDescription(isOffer, sdp);

    void IPeerConnectionObserver.OnCandidate(LocalCandidate candidate) =>
        _observer.OnCandidate(new(candidate.Candidate, candidate.Mid, candidate.MLineIndex, candidate.Ufrag));

    void IPeerConnectionObserver.OnChannelOpen(DataChannel channel)
    {
        // A link uses one channel; close any other that the remote peer opens.
        if (_channel is not null)
        {
            channel.Close();
            return;
        }

        _channel = channel;
        _observer.OnOpen(channel.Label, channel.MaxMessageBytes);
    }

    void IPeerConnectionObserver.OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (channel == _channel)
            _observer.OnMessage(message, isBinary);
        else
            _connection.Release(message.Length);
    }

    void IPeerConnectionObserver.OnBufferedLow(PeerConnection connection)
    {
    }

    void IPeerConnectionObserver.OnChannelClosed(DataChannel channel)
    {
        if (channel == _channel)
            _connection.Close();
    }

    void IPeerConnectionObserver.OnClosed(string reason)
    {
        ReleaseEndpoint();
        _observer.OnClosed(reason);
    }

    private void ReleaseEndpoint()
    {
        if (Interlocked.Exchange(ref _isReleased, 1) == 0)
            _onReleased();
    }
}

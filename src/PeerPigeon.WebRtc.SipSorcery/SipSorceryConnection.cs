using System.Text;
using System.Threading.Channels;
using PeerPigeon.Transport;
using SIPSorcery.Net;

namespace PeerPigeon.WebRtc.SipSorcery;

/// <summary>
/// Adapts a SIPSorcery peer connection to <see cref="IRtcConnection"/>. It serializes the events that SIPSorcery raises on many threads.
/// </summary>
internal sealed class SipSorceryConnection : IRtcConnection
{
    // The largest message that SIPSorcery sends.
    private const int MaxMessageBytes = 262_144;
    // The limit of a peer whose description names none (RFC 8841, section 6).
    private const int DefaultMessageBytes = 65_536;
    private const long SendLimit = 4 << 20;
    private const int FingerprintBytes = 32;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(50);

    private readonly Channel<Action> _events = Channel.CreateUnbounded<Action>(new() { SingleReader = true });
    private readonly RTCPeerConnection _connection;
    private readonly IRtcObserver _observer;
    private readonly byte[] _fingerprint;
    private readonly string _ufrag;
    // Candidates that wait for our description, null once it is out. Only the event loop uses it.
    private List<RtcCandidate>? _heldCandidates = [];
    private volatile byte[] _remoteFingerprint = [];
    private volatile RTCDataChannel? _channel;
    private volatile bool _isClosing;
    private volatile bool _isOver;
    private int _opened;

    public SipSorceryConnection(RTCConfiguration configuration, bool offerLoopback, IRtcObserver observer)
    {
        _observer = observer;
        _connection = new ReportingConnection(configuration, End);
        _fingerprint = Hash(_connection.DtlsCertificateFingerprint);
        _ufrag = _connection.GetRtpChannel().LocalIceUser;
        _connection.onicecandidate += OnCandidate;
        _connection.ondatachannel += Use;
        _connection.onconnectionstatechange += OnState;
        // On a wildcard address SIPSorcery receives from loopback, but never offers it.
        if (offerLoopback)
            Announce(new($"candidate:1 1 udp 1 127.0.0.1 {_connection.GetRtpChannel().RTPPort} typ host", "0", 0, _ufrag));
        _ = DispatchEventsAsync();
    }

    public long BufferedBytes => (long)(_channel?.bufferedAmount ?? 0);

    public ReadOnlyMemory<byte> LocalFingerprint => _fingerprint;

    public ReadOnlyMemory<byte> RemoteFingerprint => _opened == 0 ? default : _remoteFingerprint;

    public void Offer(string label) => Do(async () =>
    {
        Use(await _connection.createDataChannel(label, new RTCDataChannelInit { ordered = true }));
        RTCSessionDescriptionInit offer = _connection.createOffer(null);
        await _connection.setLocalDescription(offer);
        Describe(isOffer: true, offer.sdp);
    });

    public string? Answer(string sdp)
    {
        if (Take(RTCSdpType.offer, sdp) is { } fault)
            return fault;
        Do(async () =>
        {
            RTCSessionDescriptionInit answer = _connection.createAnswer(null);
            await _connection.setLocalDescription(answer);
            Describe(isOffer: false, answer.sdp);
        });
        return null;
    }

    public string? SetAnswer(string sdp) => Take(RTCSdpType.answer, sdp);

    public void AddCandidate(string candidate, string? ufrag)
    {
        try
        {
            _connection.addIceCandidate(new() { candidate = candidate, sdpMid = "0", sdpMLineIndex = 0, usernameFragment = ufrag });
        }
        catch (Exception e) when (IsParseError(e))
        {
            // The contract is to ignore a candidate that cannot be used.
        }
    }

    public SendOutcome TrySend(ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (_isOver || _isClosing || _channel is not { IsOpened: true } channel)
            return SendOutcome.Closed;
        if (BufferedBytes + message.Length > SendLimit)
            return SendOutcome.Full;
        try
        {
            if (isBinary)
                channel.send(message.ToArray());
            else
                channel.send(Encoding.UTF8.GetString(message.Span));
            return SendOutcome.Sent;
        }
        catch (Exception e) when (e is InvalidOperationException or ApplicationException)
        {
            return SendOutcome.Closed;
        }
    }

    // SIPSorcery's receive window is its own; unread messages do not reduce it.
    public void Release(int bytes)
    {
    }

    public void Close()
    {
        _isClosing = true;
        Do(async () =>
        {
            // SIPSorcery discards its send queue when it closes. The last pause lets the chunks that just left the queue go out.
            for (TimeSpan waited = TimeSpan.Zero; BufferedBytes > 0 && !_isOver && waited < DrainTimeout; waited += DrainInterval)
                await Task.Delay(DrainInterval);
            await Task.Delay(DrainInterval);
            _connection.Close("closed");
        });
    }

    public void Dispose()
    {
        _isOver = true;
        _events.Writer.TryComplete();
        _connection.Dispose();
    }

    private string? Take(RTCSdpType type, string sdp)
    {
        try
        {
            // SIPSorcery would accept another fingerprint in a renegotiation without a new handshake.
            if (_remoteFingerprint.Length > 0 && !NamesProvenCertificate(SDP.ParseSDPDescription(sdp)))
                return "the SDP changes the certificate of this connection";
            SetDescriptionResultEnum result = _connection.setRemoteDescription(new RTCSessionDescriptionInit { type = type, sdp = sdp });
            return result == SetDescriptionResultEnum.OK ? null : $"SIPSorcery refuses the SDP: {result}";
        }
        catch (Exception e) when (IsParseError(e))
        {
            return $"SIPSorcery cannot parse the SDP: {e.Message}";
        }
    }

    private bool NamesProvenCertificate(SDP sdp) =>
        sdp.Media.Select(media => media.DtlsFingerprint).Prepend(sdp.DtlsFingerprint).OfType<string>().All(
            text => RTCDtlsFingerprint.TryParse(text.Trim().ToLowerInvariant(), out RTCDtlsFingerprint named)
                && Hash(named).AsSpan().SequenceEqual(_remoteFingerprint));

    // SIPSorcery's parsers do not validate their input, so malformed text fails with any of these.
    private static bool IsParseError(Exception e) => e
        is ApplicationException or ArgumentException or FormatException or OverflowException or IndexOutOfRangeException or NullReferenceException;

    private int RemoteMessageLimit() =>
        _connection.RemoteDescription.Media.Find(media => media.Media == SDPMediaTypesEnum.application)?.MaxMessageSize is long limit and > 0
            ? (int)Math.Min(limit, MaxMessageBytes)
            : DefaultMessageBytes;

    private void Use(RTCDataChannel channel)
    {
        if (Interlocked.CompareExchange(ref _channel, channel, null) is not null)
            return;
        channel.onmessage += (_, protocol, data) =>
            Later(
                () => _observer.OnMessage(
                    data, protocol is DataChannelPayloadProtocols.WebRTC_Binary or DataChannelPayloadProtocols.WebRTC_Binary_Empty));
        channel.onclose += () => End("data channel closed");
        channel.onopen += () => Opened(channel);
        if (channel.IsOpened)
            Opened(channel);
    }

    private void Opened(RTCDataChannel channel)
    {
        if (Interlocked.Exchange(ref _opened, 1) == 0)
            Later(() => _observer.OnOpen(channel.label, RemoteMessageLimit()));
    }

    private void OnCandidate(RTCIceCandidate candidate) =>
        Announce(new($"candidate:{candidate}", candidate.sdpMid ?? "0", candidate.sdpMLineIndex, _ufrag));

    // SIPSorcery gathers from its constructor on, but the other side can use a candidate only after the description.
    private void Announce(RtcCandidate candidate) => Later(() =>
    {
        if (_heldCandidates is null)
            _observer.OnCandidate(candidate);
        else
            _heldCandidates.Add(candidate);
    });

    private void Describe(bool isOffer, string sdp) => Later(() =>
    {
        _observer.OnDescription(isOffer, sdp);
        _heldCandidates?.ForEach(Announce);
        _heldCandidates = null;
    });

    private void OnState(RTCPeerConnectionState state)
    {
        // The handshake has just checked this fingerprint. A later description can overwrite SIPSorcery's copy.
        if (state == RTCPeerConnectionState.connected && _remoteFingerprint.Length == 0)
            _remoteFingerprint = Hash(_connection.RemotePeerDtlsFingerprint);
        if (state is RTCPeerConnectionState.failed or RTCPeerConnectionState.closed or RTCPeerConnectionState.disconnected)
            End($"connection {state}");
    }

    private void Later(Action callback) => _events.Writer.TryWrite(callback);

    private void End(string reason)
    {
        Later(() =>
        {
            _isOver = true;
            _observer.OnClosed(reason);
        });
        _events.Writer.TryComplete();
    }

    private void Do(Func<Task> work) => _ = RunAsync(work);

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await Task.Yield();
            await work();
        }
        catch (Exception e) when (e is InvalidOperationException or ApplicationException or IOException)
        {
            End(e.Message);
        }
    }

    private async Task DispatchEventsAsync()
    {
        await foreach (Action callback in _events.Reader.ReadAllAsync())
        {
            if (_isOver)
                return;
            callback();
        }
    }

    private static byte[] Hash(RTCDtlsFingerprint? fingerprint)
    {
        var bytes = new byte[FingerprintBytes];
        string hex = fingerprint?.value?.Replace(":", "", StringComparison.Ordinal) ?? "";
        return hex.Length == 2 * FingerprintBytes && Convert.FromHexString(hex, bytes, out _, out _) == System.Buffers.OperationStatus.Done
            ? bytes
            : [];
    }

    /// <summary>SIPSorcery passes the reason for a close only to this method, not to its events.</summary>
    private sealed class ReportingConnection(RTCConfiguration configuration, Action<string> closed) : RTCPeerConnection(configuration)
    {
        public override void Close(string reason)
        {
            // Reported first, because closing raises events that would end the connection without the reason.
            closed(reason is "dtls fingerprint mismatch" ? "the other side's certificate does not match its fingerprint" : reason);
            base.Close(reason);
        }
    }
}

using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.WebRtc;

/// <summary>The transport parameters negotiated from the remote description.</summary>
/// <param name="Ice">User name fragment and password.</param>
/// <param name="Fingerprint">The fingerprint of the certificate that the remote peer must present.</param>
/// <param name="WeAreClient">Whether we open the DTLS handshake.</param>
/// <param name="MaxMessageBytes">The largest message that the remote peer accepts.</param>
/// <param name="Candidates">The candidates inside the description.</param>
/// <param name="IsRestart">Whether this is an ICE restart.</param>
internal sealed record RemoteParameters(
    IceCredentials Ice, DtlsFingerprint Fingerprint, bool WeAreClient, int MaxMessageBytes, ushort SctpPort, ImmutableArray<string> Candidates,
    bool IsRestart)
{
    /// <summary>Whether both sides agreed on roaming.</summary>
    public bool IsRoaming { get; init; }

    /// <summary>Whether both sides agreed on <see cref="IceKeepAlive"/>, which requires roaming.</summary>
    public bool HasKeepAlive { get; init; }

    /// <summary>The SCTP INITs of both sides, if the descriptions carried them.</summary>
    public (SctpPeer Local, SctpPeer Remote)? SctpInits { get; init; }
}

/// <summary>
/// The SDP offer/answer state machine of one connection (RFC 8829 §3.5.1). It does not resolve glare: one side offers, the other answers.
/// </summary>
/// <remarks>
/// The offer or answer of a renegotiation keeps user name fragment, password, certificate and DTLS role, so that what is
/// open stays open; an offer with other ICE credentials restarts ICE.
/// </remarks>
internal sealed class Negotiation
{
    private readonly RandomFill _random;
    private readonly DtlsFingerprint _certificate;
    private readonly int _maxMessageBytes;
    private readonly ulong _sessionId;
    private int _version;
    private bool _isOffering;
    private bool _restarts;
    private RemoteParameters? _remote;
    private SdpExtensions? _extensions;

    /// <summary>Generates the session id and the ICE credentials.</summary>
    public Negotiation(RandomFill random, DtlsFingerprint certificate, int maxMessageBytes, SdpExtensions? extensions = null)
    {
        _extensions = extensions;
        _random = random;
        _certificate = certificate;
        _maxMessageBytes = maxMessageBytes;
        Span<byte> id = stackalloc byte[8];
        random(id);
        _sessionId = BinaryPrimitives.ReadUInt64BigEndian(id) >> 2;
        Local = IceCredentials.Create(random);
    }

    /// <summary>Our credentials.</summary>
    public IceCredentials Local { get; private set; }

    /// <summary>The media section that local candidates belong to.</summary>
    public (string Mid, int MLineIndex) Section { get; private set; } = SdpWriter.TransportSection(null);

    /// <summary>An offer; on an open connection it restarts ICE.</summary>
    public bool TryOffer([NotNullWhen(true)] out string? sdp, [NotNullWhen(false)] out string? fault)
    {
        sdp = null;
        fault = _isOffering ? "an offer is already pending; apply its answer first" : null;
        if (fault is not null)
            return false;
        _isOffering = true;
        if (_remote is not null)
        {
            _restarts = true;
            Local = IceCredentials.Create(_random);
        }

        sdp = SdpWriter.Offer(GetLocalParameters(SdpSetup.ActPass));
        return true;
    }

    /// <summary>Applies a remote offer, and returns the answer.</summary>
    public bool TryAnswer(
        string offer, [NotNullWhen(true)] out string? sdp, [NotNullWhen(true)] out RemoteParameters? remote, [NotNullWhen(false)] out string? fault)
    {
        sdp = null;
        remote = null;
        fault = _isOffering ? "a local offer is pending; the other side must answer it first" : null;
        if (fault is not null || !TryRead(offer, out SdpSession? session, out fault))
            return false;
        bool client = _remote?.WeAreClient ?? session.Transport!.Setup != SdpSetup.Active;
        if (!TryGetRemoteParameters(session, client, out remote, out fault))
            return false;
        if (remote.IsRestart)
            Local = IceCredentials.Create(_random);
        if (!remote.IsRoaming)
            _extensions = null;
        else if (!remote.HasKeepAlive)
            _extensions = _extensions! with { HasKeepAlive = false };
        _remote = remote;
        Section = SdpWriter.TransportSection(session);
        sdp = SdpWriter.Answer(GetLocalParameters(client ? SdpSetup.Active : SdpSetup.Passive), session);
        return true;
    }

    /// <summary>Applies the answer to the local offer.</summary>
    public bool TryAccept(string answer, [NotNullWhen(true)] out RemoteParameters? remote, [NotNullWhen(false)] out string? fault)
    {
        remote = null;
        fault = _isOffering ? null : "no local offer is waiting for an answer";
        if (fault is not null || !TryRead(answer, out SdpSession? session, out fault))
            return false;
        if (session.Transport!.Setup is not (SdpSetup.Active or SdpSetup.Passive))
        {
            fault = "an answer must say a=setup:active or a=setup:passive";
            return false;
        }

        bool client = _remote?.WeAreClient ?? session.Transport.Setup == SdpSetup.Passive;
        if (!TryGetRemoteParameters(session, client, out remote, out fault))
            return false;
        remote = remote with { IsRestart = _restarts };
        _isOffering = false;
        _restarts = false;
        _remote = remote;
        return true;
    }

    private static bool TryRead(string sdp, [NotNullWhen(true)] out SdpSession? session, [NotNullWhen(false)] out string? fault)
    {
        if (!SdpSession.TryParse(sdp, out session, out fault))
            return false;
        fault = session.Validate();
        return fault is null;
    }

    private bool TryGetRemoteParameters(
        SdpSession session, bool client, [NotNullWhen(true)] out RemoteParameters? remote, [NotNullWhen(false)] out string? fault)
    {
        SdpMedia transport = session.Transport!;
        remote = null;
        fault = _remote is not null && !_remote.Fingerprint.Equals(transport.Fingerprint)
            ? "the certificate changed: that needs a new connection"
            : null;
        if (fault is not null)
            return false;
        long limit = session.DataChannel!.MaxMessageSize;
        remote = new(
            transport.Ice!,
            transport.Fingerprint!,
            client,
            limit is 0 or > int.MaxValue ? int.MaxValue : (int)limit,
            session.DataChannel.SctpPort,
            [.. session.Media.SelectMany(media => media.Candidates).Distinct()],
            IsRestart: _remote is not null && !_remote.Ice.SameAs(transport.Ice!));
        if (_extensions is { } localExtensions && session.DataChannel is { IsRoaming: true, SctpInit: { } remoteInit }
            && InitChunk.TryRead(localExtensions.SctpInit.Span, out InitChunk local))
        {
            bool hasKeepAlive = localExtensions.HasKeepAlive && session.DataChannel.HasKeepAlive;
            remote = remote with { IsRoaming = true, HasKeepAlive = hasKeepAlive, SctpInits = (local.Peer, remoteInit) };
        }

        return true;
    }

    private LocalParameters GetLocalParameters(SdpSetup setup) =>
        new(_sessionId, ++_version, Local, _certificate, setup, _maxMessageBytes) { Extensions = _extensions };
}

using System.Collections.Concurrent;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>WebRTC data channels as links: between native peers, and with legacy peers (docs/internals/wire-protocol.md, "Making a link").</summary>
/// <remarks>
/// The offer and the answer have the format that a browser sends, plus fields that a browser ignores: the attempt id, and each side's signature over
/// the fingerprint of its DTLS certificate
/// (<see cref="DescriptionProof"/>). A legacy peer signs nothing and its link is unproven.
/// </remarks>
internal sealed class WebRtcLinkTransport : ILinkTransport, IDatagramTransport
{
    /// <summary>The <see cref="Kind"/> of these links.</summary>
    public const string KindName = "webrtc";

    private readonly ConcurrentDictionary<WebRtcLink, byte> _links = new();
    private readonly ConcurrentDictionary<WebRtcAttempt, byte> _attempts = new();
    private readonly IRtcStack _stack;
    private readonly Action<Span<byte>> _random;
    private int _disposed;

    /// <summary>Creates the transport. It takes ownership of the stack.</summary>
    /// <param name="stack">Where connections come from.</param>
    /// <param name="options">Timeouts and limits.</param>
    /// <param name="verifier">Checks the remotes' proofs.</param>
    /// <param name="time">The clock for timeouts; null for the system clock.</param>
    /// <param name="random">Fills a span with unguessable bytes; null for the operating system's source.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    public WebRtcLinkTransport(
        IRtcStack stack, WebRtcLinkOptions options, ISignatureVerifier verifier, TimeProvider? time = null, Action<Span<byte>>? random = null)
    {
        ArgumentNullException.ThrowIfNull(stack);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(verifier);
        options.Check();
        _stack = stack;
        _random = random ?? RandomNumberGenerator.Fill;
        Options = options;
        Verifier = verifier;
        Time = time ?? TimeProvider.System;
    }

    /// <inheritdoc />
    public string Kind => KindName;

    /// <summary>Counters of this transport, including refusals by reason.</summary>
    public WebRtcLinkCounters Counters { get; } = new();

    /// <summary>The open links, for status pages; each also counts frames (<see cref="ILinkStatistics"/>).</summary>
    public IReadOnlyCollection<ILink> Links => [.. _links.Keys];

    /// <summary>The implementation of DTLS, as the setting names it; null with a custom stack.</summary>
    internal string? Dtls => (_stack as RtcStack)?.Dtls.ToString().ToLowerInvariant();

    internal WebRtcLinkOptions Options { get; }

    internal ISignatureVerifier Verifier { get; }

    internal TimeProvider Time { get; }

    /// <inheritdoc />
    public bool Handles(RawJson offer) => SessionDescription.Matches(offer, SessionDescription.Offer);

    /// <inheritdoc />
    public ILinkAttempt Offer(LinkHandshake handshake, ILinkAttemptObserver observer)
    {
        WebRtcAttempt attempt = Begin(handshake, observer, out bool isAdmitted);
        if (isAdmitted)
            attempt.Offer();
        return attempt;
    }

    /// <inheritdoc />
    public ILinkAttempt Answer(LinkHandshake handshake, RawJson offer, ILinkAttemptObserver observer)
    {
        WebRtcAttempt attempt = Begin(handshake, observer, out bool isAdmitted);
        if (isAdmitted)
            attempt.Answer(offer);
        return attempt;
    }

    /// <summary>Abandons every attempt, closes every link within its bound, and ends the stack.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        foreach (WebRtcAttempt attempt in _attempts.Keys)
            attempt.Dispose();
        await CloseAsync([.. _links.Keys], "transport disposed");
        await _stack.DisposeAsync();
    }

    IDatagramPort? IDatagramTransport.Open(PeerId self, Action<System.Net.IPEndPoint, byte[]> received) =>
        Volatile.Read(ref _disposed) == 0 ? EndpointsOf(self)?.OpenDatagrams(received) : null;

    /// <summary>The endpoints of a local peer; null with a custom stack.</summary>
    internal PeerEndpoints? EndpointsOf(PeerId local) => (_stack as RtcStack)?.EndpointsOf(local);

    /// <summary>Lets the links of a local peer that has left finish closing, and then closes its sockets.</summary>
    internal async Task ReleaseAsync(PeerId local)
    {
        await CloseAsync([.. _links.Keys.Where(link => link.Local == local)], "mesh closed");
        if (_stack is RtcStack stack)
            await stack.ReleaseAsync(local);
    }

    internal IRtcConnection Connect(WebRtcAttempt attempt, LinkHandshake handshake) =>
        handshake.Traversal is { } traversal && EndpointsOf(handshake.Local) is { } endpoints
            ? endpoints.Create(attempt, handshake.Remote, new(traversal.RelayFor(handshake.Network), attempt.Announce))
            : _stack.Create(attempt, handshake.Local, handshake.Remote);

    internal string NewToken()
    {
        Span<byte> bytes = stackalloc byte[16];
        _random(bytes);
        return System.Buffers.Text.Base64Url.EncodeToString(bytes);
    }

    internal void Adopt(WebRtcLink link)
    {
        _links[link] = 0;
        if (Volatile.Read(ref _disposed) != 0)
            link.Close("transport disposed");
    }

    internal void Forget(WebRtcLink link) => _links.TryRemove(link, out _);

    internal void Forget(WebRtcAttempt attempt)
    {
        if (_attempts.TryRemove(attempt, out _))
            Counters.Exit();
    }

    private async Task CloseAsync(WebRtcLink[] links, string reason)
    {
        foreach (WebRtcLink link in links)
            link.Close(reason);
        var closed = Task.WhenAll(links.Select(link => link.Completion));
        await closed.WaitAsync(Options.CloseTimeout, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private WebRtcAttempt Begin(LinkHandshake handshake, ILinkAttemptObserver observer, out bool isAdmitted)
    {
        ArgumentNullException.ThrowIfNull(handshake);
        ArgumentNullException.ThrowIfNull(observer);
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        var attempt = new WebRtcAttempt(this, handshake, observer);
        isAdmitted = Counters.TryEnter(Options.MaxAttempts);
        if (isAdmitted)
            _attempts[attempt] = 0;
        else
            attempt.FailLater(
                WebRtcRefusal.TooManyAttempts, $"{Options.MaxAttempts} handshakes are already in progress (peerpigeon.webrtc.attempts); try later or raise it");
        return attempt;
    }
}

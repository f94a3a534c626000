using System.Collections.Concurrent;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>
/// Creates links that are a WebSocket between two .NET peers, negotiated through the hub. The offer carries URLs and a one-time token. The answerer
/// dials those URLs; if none is reachable, it returns its own and the offerer dials.
/// </summary>
/// <remarks>
/// One instance, and one listener, serves all meshes of a process; the listener is bound at the first handshake, or by
/// <see cref="StartAsync"/>. Both ends first send a hello (token, ids, network, and a signature if the id is derived from a key), so a leaked URL is
/// not enough to open a link.
/// </remarks>
internal sealed class DirectLinkTransport : ILinkTransport
{
    /// <summary>The <see cref="Kind"/> of these links.</summary>
    public const string KindName = "direct";

    /// <summary>The reason in the answer of a peer that can neither dial nor accept a connection.</summary>
    internal const string UnreachableReason = "unreachable";

    private readonly ConcurrentDictionary<DirectLink, byte> _links = new();
    private readonly ConcurrentDictionary<DirectAttempt, byte> _attempts = new();
    private readonly Lock _starting = new();
    private Task<DirectListener>? _listener;
    private bool _disposed;

    /// <summary>Checks the options; binds nothing yet.</summary>
    /// <param name="options">Addresses and limits.</param>
    /// <param name="verifier">Checks the remotes' proofs.</param>
    /// <param name="time">The clock for timeouts; null for the system clock.</param>
    /// <param name="random">Fills a span with unguessable bytes; null for the operating system's source.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    public DirectLinkTransport(DirectLinkOptions options, ISignatureVerifier verifier, TimeProvider? time = null, Action<Span<byte>>? random = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(verifier);
        DirectLinkOptionsValidator.Check(options);
        Options = options;
        Time = time ?? TimeProvider.System;
        Handshaker = new(options, Time, verifier, Counters, random ?? RandomNumberGenerator.Fill);
        Dialer = new(options, Time, Handshaker, Counters);
    }

    /// <inheritdoc />
    public string Kind => KindName;

    /// <summary>Counters of this transport, including refusals by reason.</summary>
    public DirectLinkCounters Counters { get; } = new();

    /// <summary>The open links, for status pages; each also counts frames (<see cref="ILinkStatistics"/>).</summary>
    public IReadOnlyCollection<ILink> Links => [.. _links.Keys];

    internal DirectLinkOptions Options { get; }

    /// <summary>Whether the transport listens but is reachable only from this machine.</summary>
    internal bool IsLoopbackOnly =>
        Options.Listen is { } listen && (Options.Advertise.IsDefaultOrEmpty ? [listen] : Options.Advertise).All(url => url.IsLoopback);

    internal TimeProvider Time { get; }

    internal DirectHandshaker Handshaker { get; }

    internal DirectDialer Dialer { get; }

    /// <summary>Binds the listener now, so that a taken port is known at start and not at the first handshake.</summary>
    /// <exception cref="IOException">The address cannot be listened on.</exception>
    public async Task StartAsync() => await ListenerAsync();

    /// <inheritdoc />
    public bool Handles(RawJson offer) => DirectOffer.Matches(offer);

    /// <inheritdoc />
    public ILinkAttempt Offer(LinkHandshake handshake, ILinkAttemptObserver observer)
    {
        DirectAttempt attempt = Begin(handshake, observer);
        attempt.Offer();
        return attempt;
    }

    /// <inheritdoc />
    public ILinkAttempt Answer(LinkHandshake handshake, RawJson offer, ILinkAttemptObserver observer)
    {
        DirectAttempt attempt = Begin(handshake, observer);
        attempt.Answer(offer);
        return attempt;
    }

    /// <summary>Abandons every attempt, closes every link within its bound, and frees the port.</summary>
    public async ValueTask DisposeAsync()
    {
        Task<DirectListener>? listener;
        lock (_starting)
        {
            if (_disposed)
                return;
            _disposed = true;
            listener = _listener;
        }

        foreach (DirectAttempt attempt in _attempts.Keys)
            attempt.Dispose();
        foreach (DirectLink link in _links.Keys)
            link.Close("transport disposed");
        await Task.WhenAll(_links.Keys.Select(l => l.Completion));
        if (listener is not null)
        {
            // A listener that is still starting also holds a port, or soon will.
            await ((Task)listener).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (listener.IsCompletedSuccessfully)
                await (await listener).DisposeAsync();
        }

        Dialer.Dispose();
    }

    internal static LinkDiagnosis Diagnose(string? fault) => new(
        $"no direct link could be opened{(fault is null ? "" : $": {fault}")}",
        "have one peer listen on an address that the other can reach (--direct-listen, peerpigeon.direct.listen), or use webrtc links");

    /// <summary>Returns the listener, starting it if needed; null if listening is disabled.</summary>
    internal async Task<DirectListener?> ListenerAsync()
    {
        if (Options.Listen is null)
            return null;
        Task<DirectListener> listener;
        lock (_starting)
        {
            if (_disposed)
                throw new IOException("the direct transport is disposed");
            // A failed bind is retried, because the port may be free by now.
            if (_listener is null or { IsFaulted: true })
                _listener = DirectListener.StartAsync(Options, Handshaker, Counters);
            listener = _listener;
        }

        return await listener;
    }

    internal void Adopt(DirectLink link)
    {
        _links[link] = 0;
        _ = link.Completion.ContinueWith(
            _ => _links.TryRemove(link, out byte _),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        if (Volatile.Read(ref _disposed))
            link.Close("transport disposed");
    }

    internal void Forget(DirectAttempt attempt) => _attempts.TryRemove(attempt, out _);

    private DirectAttempt Begin(LinkHandshake handshake, ILinkAttemptObserver observer)
    {
        ArgumentNullException.ThrowIfNull(handshake);
        ArgumentNullException.ThrowIfNull(observer);
        ObjectDisposedException.ThrowIf(_disposed, this);
        var attempt = new DirectAttempt(this, handshake, observer);
        _attempts[attempt] = 0;
        return attempt;
    }
}

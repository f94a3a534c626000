using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Awaits with a timeout of half a minute, so that a bug fails the test instead of hanging it.</summary>
internal static class Guard
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    public static Task<T> InTime<T>(this Task<T> task) => task.WaitAsync(Limit);

    public static Task InTime(this Task task) => task.WaitAsync(Limit);

    /// <summary>Polls until a condition is true; for counters that another thread changes without notification.</summary>
    public static Task Until(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string condition = "") =>
        Until(() => Task.FromResult(holds()), condition);

    /// <inheritdoc cref="Until(Func{bool}, string)" />
    public static async Task Until(Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!await holds())
        {
            Assert.False(limit.IsCancellationRequested, $"not within {Limit.TotalSeconds:0} s: {condition}");
            await Task.Yield();
        }
    }
}

/// <summary>Collects a link's frames. It can be created to release them only on request.</summary>
internal sealed class Inbox(bool release = true) : ILinkReceiver
{
    private readonly Channel<InboundFrame> _frames = Channel.CreateUnbounded<InboundFrame>();
    private readonly TaskCompletionSource<string> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _count;

    public Task<string> Closed => _closed.Task;

    public long Count => Interlocked.Read(ref _count);

    public void OnFrame(InboundFrame frame)
    {
        Assert.False(_closed.Task.IsCompleted);
        Interlocked.Increment(ref _count);
        if (release)
            frame.Release();
        _frames.Writer.TryWrite(frame);
    }

    public void OnClosed(string reason)
    {
        _frames.Writer.Complete();
        Assert.True(_closed.TrySetResult(reason));
    }

    public Task<InboundFrame> Next() => _frames.Reader.ReadAsync().AsTask().InTime();

    public IAsyncEnumerable<InboundFrame> All() => _frames.Reader.ReadAllAsync();
}

/// <summary>One side of a direct handshake.</summary>
internal sealed class DirectSide : ILinkAttemptObserver
{
    private readonly TaskCompletionSource<ILink> _link = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<RawJson> _emitted = Channel.CreateUnbounded<RawJson>();

    public Task<ILink> Link => _link.Task.InTime();

    public bool IsOver => _link.Task.IsCompleted;

    public Func<RawJson, RawJson>? Tamper { get; init; }

    public Task<RawJson> Emitted => _emitted.Reader.ReadAsync().AsTask().InTime();

    public void OnEmit(SignalKind kind, RawJson data) => _emitted.Writer.TryWrite(Tamper?.Invoke(data) ?? data);

    public void OnOpened(ILink link) => Assert.True(_link.TrySetResult(link));

    public void OnFailed(string reason) => Assert.True(_link.TrySetException(new IOException(reason)));
}

/// <summary>The direct transports of two peers on loopback. B offers to A.</summary>
internal sealed class DirectPair : IAsyncDisposable
{
    public static readonly NetworkName Garden = NetworkName.Parse("garden");

    /// <summary>Timeouts that outlast a stall of the machine. The close timeout stays short, because disposal often waits for it.</summary>
    public static readonly DirectLinkOptions Options = new()
    {
        CallTimeout = Guard.Limit,
        HelloTimeout = Guard.Limit,
        HandshakeTimeout = 2 * Guard.Limit,
        KeepAliveTimeout = Guard.Limit,
    };

    private readonly EcdsaSignatureVerifier _verifier = new();

    public DirectPair(DirectLinkOptions? ofA = null, DirectLinkOptions? ofB = null, TimeProvider? timeOfA = null, TimeProvider? timeOfB = null)
    {
        EcdsaPeerKey[] keys = [EcdsaPeerKey.Create(), EcdsaPeerKey.Create()];
        Array.Sort(keys, (x, y) => x.Id.CompareTo(y.Id));
        (KeyA, KeyB) = (keys[0], keys[1]);
        TransportA = new(ofA ?? Options, _verifier, timeOfA);
        TransportB = new(ofB ?? Options, _verifier, timeOfB);
    }

    public EcdsaPeerKey KeyA { get; }

    public EcdsaPeerKey KeyB { get; }

    public DirectLinkTransport TransportA { get; }

    public DirectLinkTransport TransportB { get; }

    public LinkHandshake OfA => new(KeyA.Id, KeyB.Id, Garden, KeyA, RequireProof: true);

    public LinkHandshake OfB => new(KeyB.Id, KeyA.Id, Garden, KeyB, RequireProof: true);

    public async Task<(ILink A, ILink B)> OpenAsync(LinkHandshake? ofA = null, LinkHandshake? ofB = null, Func<RawJson, RawJson>? tamper = null)
    {
        (DirectSide a, DirectSide b) = await ShakeAsync(ofA, ofB, tamper);
        return (await a.Link, await b.Link);
    }

    public async Task<(DirectSide A, DirectSide B)> ShakeAsync(
        LinkHandshake? ofA = null, LinkHandshake? ofB = null, Func<RawJson, RawJson>? tamper = null)
    {
        DirectSide a = new(), b = new() { Tamper = tamper };
        ILinkAttempt offering = TransportB.Offer(ofB ?? OfB, b);
        TransportA.Answer(ofA ?? OfA, await b.Emitted, a);
        offering.OnSignal(SignalKind.Answer, await a.Emitted);
        return (a, b);
    }

    /// <summary>Creates an offer from B that waits for an inbound connection.</summary>
    public async Task<(DirectOffer Offer, DirectSide Side, ILinkAttempt Attempt)> WaitForCallerAsync(LinkHandshake? ofB = null)
    {
        var side = new DirectSide();
        ILinkAttempt attempt = TransportB.Offer(ofB ?? OfB, side);
        Assert.True(DirectOffer.TryRead(await side.Emitted, out DirectOffer? offer, out _));
        return (offer, side, attempt);
    }

    public static async Task<ClientWebSocket> CallAsync(Uri url)
    {
        var socket = new ClientWebSocket();
        await socket.ConnectAsync(url, CancellationToken.None).InTime();
        return socket;
    }

    public async ValueTask DisposeAsync()
    {
        await TransportA.DisposeAsync();
        await TransportB.DisposeAsync();
        KeyA.Dispose();
        KeyB.Dispose();
    }
}

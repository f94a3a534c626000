using System.Buffers;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>The reading side of one client's WebSocket, from the upgrade to the close.</summary>
/// <remarks>While nothing arrives it waits in a read of zero bytes, so that an idle session holds no receive buffer.</remarks>
internal sealed class HubConnection(HubGate gate, WebSocketHubSocket socket, ConnectionLease lease, AdmissionTicket? ticket, TimeProvider time)
{
    private const int FirstBuffer = 4 * 1_024;

    // Caps a batch even if limits.inbound-messages is higher, because batched messages are not yet charged to the session's rate limit.
    private const int MaxBatch = 32;

    // Bounds the size of the unhandled messages, as limits.inbound-messages bounds their number.
    private const int MaxUnhandledBytes = 2 * HubMemory.SmallBytes;

    // Timers support at most 49.7 days, but the configured limit may be longer.
    private static readonly TimeSpan LongestTimer = TimeSpan.FromDays(49);

    private readonly TimeSpan _messageTime = gate.Settings.Limits.MessageTime < LongestTimer ? gate.Settings.Limits.MessageTime : LongestTimer;

    private HttpContext _http = null!;
    private HubSession _session = null!;
    private List<byte[]>? _batch;
    private HubMemory.LargeBuffer? _large;
    private bool _hasMediumBuffer;
    private int _unhandledBytes;
    private int? _closeCode;
    private string _closeReason = "disconnected";
    private bool _discarding;
    private bool _isBroken;

    public async Task RunAsync(HttpContext http, WatchedUpgrade upgrade)
    {
        _http = http;
        try
        {
            await ServeAsync(http, upgrade);
        }
        finally
        {
            // On every path: a close timer that outlived the request would throw on the disposed context, and that ends the process.
            socket.Release();
            ReleaseLargeBuffer();
        }
    }

    private async Task ServeAsync(HttpContext http, WatchedUpgrade upgrade)
    {
        using WebSocket web = await http.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext { KeepAliveInterval = Timeout.InfiniteTimeSpan });
        _session = gate.Open(http.Request.Query["peerId"], socket, lease, ticket);
        upgrade.Stream!.Observe(_session);
        socket.Start(upgrade.Inner!);
        try
        {
            await ReadMessagesAsync(web, upgrade.Stream);
            _session.OnClientClosed();
            socket.Close(_closeCode ?? (int)WebSocketCloseStatus.NormalClosure, "");
        }
        catch (Exception failure) when (ConnectionFault.Is(failure))
        {
            // .NET's WebSocket may already have queued a close frame with a specific code. This one is sent only if it has not.
            _isBroken = true;
            _closeReason = "WebSocket error";
            socket.Close((int)WebSocketCloseStatus.ProtocolError, _closeReason);
        }
        finally
        {
            FlushBatch();
            _session.OnClosed(_closeCode, _closeReason);
        }

        if (_isBroken)
            await DrainAsync(upgrade.Inner!);
        await socket.Ended;
    }

    // Returning aborts the connection and drops unsent bytes. So wait, up to the close timeout, for the client to read the reason and disconnect.
    private static async Task DrainAsync(Stream connection)
    {
        byte[] rest = ArrayPool<byte>.Shared.Rent(FirstBuffer);
        try
        {
            while (await connection.ReadAsync(rest) > 0)
            {
            }
        }
        catch (Exception failure) when (ConnectionFault.Is(failure))
        {
            // The client has disconnected, or the close timeout has expired.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rest);
        }
    }

    // Until the client closes.
    private async Task ReadMessagesAsync(WebSocket web, UpgradedStream stream)
    {
        while (true)
        {
            ValueWebSocketReceiveResult first = await Receive(web, Memory<byte>.Empty);
            if (first.MessageType == WebSocketMessageType.Close)
                break;
            if (await ReadMessageAsync(web, first) is { } message)
                await PassOnAsync(message, stream);
            ReleaseLargeBuffer();
        }

        _closeCode = web.CloseStatus is null or WebSocketCloseStatus.Empty ? null : (int)web.CloseStatus;
        _closeReason = string.IsNullOrEmpty(web.CloseStatusDescription) ? "disconnected" : web.CloseStatusDescription;
    }

    // Completes when the next message may be read.
    private ValueTask PassOnAsync(byte[] message, UpgradedStream stream)
    {
        _unhandledBytes = message.Length + (_batch is null && _session.IsDrained ? 0 : _unhandledBytes);
        (_batch ??= []).Add(message);
        bool mustDrain = _large is not null || _unhandledBytes > MaxUnhandledBytes;
        if (!mustDrain && _batch.Count < Math.Min(_session.RemainingCapacity, MaxBatch))
            return ValueTask.CompletedTask;
        FlushBatch();
        if (!mustDrain && _session.RemainingCapacity > 0)
            return ValueTask.CompletedTask;
        Func<ValueTask> wait = mustDrain ? _session.DrainAsync : _session.MayReadAsync;
        return stream.IsBacklogged || _session.IsPaused ? ThrottleAsync(wait) : wait();
    }

    // Returns null if the message is discarded.
    private async ValueTask<byte[]?> ReadMessageAsync(WebSocket web, ValueWebSocketReceiveResult read)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(FirstBuffer);
        ITimer? late = null;
        try
        {
            var length = 0;
            while (!read.EndOfMessage)
            {
                if (!TryMakeRoom(length))
                {
                    // The wait is the hub's, so it does not count against the client.
                    late?.Dispose();
                    late = null;
                    FlushBatch();
                    await ThrottleAsync(ReserveAsync);
                    length = Take(length);
                }

                if (length == buffer.Length)
                    buffer = Grow(buffer, length);
                ValueTask<ValueWebSocketReceiveResult> reading = Receive(web, buffer.AsMemory(length));
                if (!reading.IsCompleted)
                    late ??= StartMessageTimer();
                read = await reading;
                length = Take(length + read.Count);
            }

            return _discarding ? null : buffer.AsSpan(0, length).ToArray();
        }
        finally
        {
            late?.Dispose();
            ReleaseMediumBuffer();
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private ITimer StartMessageTimer() =>
        time.CreateTimer(static session => ((IHubSession)session!).OnTooSlow(), _session, _messageTime, Timeout.InfiniteTimeSpan);

    // Large buffers are few, so a message that fits the room of a throttled client takes that instead.
    private bool TryMakeRoom(int length)
    {
        if (length < HubMemory.SmallBytes || _large is not null)
            return true;
        if (length < HubMemory.MediumBytes && (_hasMediumBuffer = _hasMediumBuffer || gate.Memory.TryBeginThrottle()))
            return true;
        ReleaseMediumBuffer();
        return (_large = gate.Memory.TryReserve(lease.Address)) is not null;
    }

    private async ValueTask ReserveAsync()
    {
        using CancellationTokenSource timeout = new(_messageTime, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _http.RequestAborted);
        try
        {
            _large = await gate.Memory.ReserveAsync(lease.Address, either.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            CloseForLackOfMemory();
        }
    }

    private void ReleaseMediumBuffer()
    {
        if (_hasMediumBuffer)
            gate.Memory.EndThrottle();
        _hasMediumBuffer = false;
    }

    private void CloseForLackOfMemory()
    {
        _discarding = true;
        gate.Counters.Refuse(Refusal.Memory);
        socket.Close(HubMemory.OverloadedCode, HubMemory.OverloadedReason);
    }

    private void ReleaseLargeBuffer()
    {
        _large?.Dispose();
        _large = null;
    }

    // The client can fill the connection's buffers during the wait. If the hub has no room for that, it closes the connection instead.
    private async ValueTask ThrottleAsync(Func<ValueTask> wait)
    {
        if (!gate.Memory.TryBeginThrottle())
        {
            CloseForLackOfMemory();
            return;
        }

        try
        {
            await wait();
        }
        finally
        {
            gate.Memory.EndThrottle();
        }
    }

    // Flushes the batch before a read blocks, so that no message waits for a later one.
    private ValueTask<ValueWebSocketReceiveResult> Receive(WebSocket web, Memory<byte> buffer)
    {
        ValueTask<ValueWebSocketReceiveResult> reading = web.ReceiveAsync(buffer, CancellationToken.None);
        if (!reading.IsCompleted)
            FlushBatch();
        return reading;
    }

    private void FlushBatch()
    {
        if (_batch is not null)
            _session.OnMessages(_batch);
        _batch = null;
    }

    // After an oversized message, further input is read and discarded: closing a socket with unread bytes would lose the close frame.
    private int Take(int length)
    {
        if (!_discarding && length > gate.Settings.Limits.MessageBytes)
        {
            _discarding = true;
            FlushBatch();
            _session.OnTooLarge();
        }

        return _discarding ? 0 : length;
    }

    private static byte[] Grow(byte[] buffer, int length)
    {
        byte[] larger = ArrayPool<byte>.Shared.Rent(buffer.Length * 2);
        buffer.AsSpan(0, length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(buffer);
        return larger;
    }
}

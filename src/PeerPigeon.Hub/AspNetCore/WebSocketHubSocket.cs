using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// The sending side of one client's WebSocket. .NET's WebSocket cannot send a ping on demand and flushes each message separately, so this class
/// builds the frames. Any thread can queue them without a lock, and a single pump writes them in batches.
/// </summary>
/// <remarks>While idle, it holds no buffer, timer or task.</remarks>
/// <param name="limits">Bounds the queued bytes.</param>
/// <param name="total">The bytes queued on all sockets.</param>
/// <param name="writers">Schedules the pump. Frames tend to be queued in bursts, so the delay lets them go out in one write.</param>
internal sealed class WebSocketHubSocket(
    HttpContext http, HubLimits limits, PendingBytes total, TimeProvider time, PipeScheduler writers) : IHubSocket
{
    private const int BatchBytes = 32 * 1_024;
    private const int AlwaysAllowed = 64 * 1_024;
    private const int LongestReason = 123;
    private static readonly TimeSpan CloseWait = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Stream? _stream;
    private OutboundFrame? _newest;
    private ITimer? _closeTimer;
    private long _pending;
    private int _pumping;
    private int _closing;
    private int _pinging;
    private bool _overrun;
    private bool _released;

    public string? RemoteAddress { get; } = http.Connection.RemoteIpAddress?.ToString();

    /// <summary>The port that the client connected to.</summary>
    public int LocalPort { get; } = http.Connection.LocalPort;

    public long PendingBytes => Volatile.Read(ref _pending);

    /// <summary>Completes when the close frame was written, or nothing can be written any more.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Starts writing, including frames queued earlier, once the upgrade is complete.</summary>
    public void Start(Stream stream)
    {
        Volatile.Write(ref _stream, stream);
        Wake();
    }

    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8) => TryQueue(new OutboundFrame(OutboundFrame.Text, utf8));

    /// <inheritdoc />
    /// <remarks>One ping can be queued however full the queue is, so that slow readers are probed too. A second one would be redundant.</remarks>
    public void Ping()
    {
        if (Volatile.Read(ref _closing) == 0 && Interlocked.Exchange(ref _pinging, 1) == 0)
            Push(new OutboundFrame(OutboundFrame.Ping, default));
    }

    /// <summary>Queues a frame that .NET's WebSocket made: an automatic pong.</summary>
    public SendOutcome TrySendWhole(ReadOnlySpan<byte> frame) => TryQueue(new OutboundFrame(OutboundFrame.Whole, frame.ToArray()));

    public void Close(int code, string reason)
    {
        if (Interlocked.Exchange(ref _closing, 1) == 1)
            return;
        lock (_ended)
        {
            if (_released)
                return;
            _closeTimer = time.CreateTimer(static socket => ((WebSocketHubSocket)socket!).Abort(), this, CloseWait, Timeout.InfiniteTimeSpan);
        }

        Push(new OutboundFrame(OutboundFrame.Close, ClosePayload(code, reason)));
    }

    /// <summary>Aborts the connection.</summary>
    public void Abort()
    {
        Volatile.Write(ref _closing, 1);
        lock (_ended)
        {
            if (!_released)
                http.Abort();
        }

        _ended.TrySetResult();
    }

    /// <summary>Discards the queued frames after the connection has ended.</summary>
    public void Release()
    {
        Volatile.Write(ref _closing, 1);
        lock (_ended)
        {
            Volatile.Write(ref _released, true);      // the server reuses the context, so a late timer must not touch it
            _closeTimer?.Dispose();
        }

        _ended.TrySetResult();
        DiscardQueue();
    }

    private SendOutcome TryQueue(OutboundFrame frame)
    {
        if (Volatile.Read(ref _closing) == 1)
            return SendOutcome.Closed;
        long waiting = PendingBytes, pending = waiting + frame.Cost;
        // An empty queue does not indicate a slow reader, however long the frame is.
        if ((waiting > 0 && pending > limits.PendingBytes) || (pending > AlwaysAllowed && total.IsOver))
        {
            Volatile.Write(ref _overrun, true);
            return SendOutcome.Full;
        }

        Push(frame);
        return SendOutcome.Sent;
    }

    private void Push(OutboundFrame frame)
    {
        Interlocked.Add(ref _pending, frame.Cost);
        total.Add(frame.Cost);
        OutboundFrame? newest;
        do
        {
            newest = Volatile.Read(ref _newest);
            frame.Next = newest;
        }
        while (Interlocked.CompareExchange(ref _newest, frame, newest) != newest);
        if (Volatile.Read(ref _released))
            DiscardQueue();      // queued after Release, so it would count as pending forever
        else
            Wake();
    }

    private void Wake()
    {
        if (Volatile.Read(ref _stream) is not null && Interlocked.CompareExchange(ref _pumping, 1, 0) == 0)
            writers.Schedule(static socket => _ = ((WebSocketHubSocket)socket!).PumpAsync(), this);
    }

    private async Task PumpAsync()
    {
        byte[] batch = ArrayPool<byte>.Shared.Rent(BatchBytes);
        try
        {
            do
            {
                while (Interlocked.Exchange(ref _newest, null) is { } newest)
                    await WriteAsync(Reverse(newest), batch);
                Interlocked.Exchange(ref _pumping, 0);      // a full fence: producers must see this before the queue is checked again
            }
            while (Volatile.Read(ref _newest) is not null && Interlocked.CompareExchange(ref _pumping, 1, 0) == 0);
        }
        catch (Exception)
        {
            // Most likely the client has disconnected. Nothing awaits the pump, so any failure must abort the connection here. `_pumping` stays set,
            // which stops further writes.
            Abort();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(batch);
        }
    }

    private async Task WriteAsync(OutboundFrame? frame, byte[] batch)
    {
        long cost = CostOf(frame);
        try
        {
            var used = 0;
            for (; frame is not null; frame = frame.Next)
            {
                if (_ended.Task.IsCompleted || (Volatile.Read(ref _overrun) && !frame.IsClose))
                    continue;      // nothing follows a close frame, and a slow reader gets only the close frame
                if (used + frame.Payload.Length + OutboundFrame.LongestHeader > batch.Length)
                {
                    await FlushAsync(batch, used);
                    used = 0;
                }

                if (frame.IsPing)
                    Interlocked.Exchange(ref _pinging, 0);
                used += frame.WriteHeader(batch.AsSpan(used));
                if (used + frame.Payload.Length <= batch.Length)
                {
                    frame.Payload.CopyTo(batch.AsMemory(used));
                    used += frame.Payload.Length;
                }
                else
                {
                    await FlushAsync(batch, used);
                    await _stream!.WriteAsync(frame.Payload);
                    used = 0;
                }

                if (frame.IsClose)
                    break;
            }

            await FlushAsync(batch, used);
        }
        finally
        {
            ReleasePending(cost);
        }

        if (frame is { IsClose: true })
            _ended.TrySetResult();
    }

    private ValueTask FlushAsync(byte[] batch, int used) => used == 0 ? ValueTask.CompletedTask : _stream!.WriteAsync(batch.AsMemory(0, used));

    private static long CostOf(OutboundFrame? frame)
    {
        long cost = 0;
        for (; frame is not null; frame = frame.Next)
            cost += frame.Cost;
        return cost;
    }

    private void DiscardQueue() => ReleasePending(CostOf(Interlocked.Exchange(ref _newest, null)));

    private void ReleasePending(long cost)
    {
        Interlocked.Add(ref _pending, -cost);
        total.Add(-cost);
    }

    private static OutboundFrame? Reverse(OutboundFrame? newest)
    {
        OutboundFrame? oldest = null;
        while (newest is not null)
        {
            OutboundFrame? older = newest.Next;
            newest.Next = oldest;
            oldest = newest;
            newest = older;
        }

        return oldest;
    }

    private static byte[] ClosePayload(int code, string reason)
    {
        byte[] text = Encoding.UTF8.GetBytes(reason);
        byte[] payload = new byte[2 + Math.Min(text.Length, LongestReason)];
        BinaryPrimitives.WriteUInt16BigEndian(payload, (ushort)code);
        text.AsSpan(0, payload.Length - 2).CopyTo(payload.AsSpan(2));
        return payload;
    }
}

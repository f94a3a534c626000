using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>A byte stream as a connection of Kestrel. As with its sockets, two pipes keep the transport's exceptions away from HTTP.</summary>
internal sealed class MeshConnection : DefaultConnectionContext
{
    // A client that sends nothing for this long is left to the timeouts of HTTP/1.1.
    private static readonly TimeSpan PrefaceTimeout = TimeSpan.FromSeconds(15);
    private static readonly PipeOptions Options = new(useSynchronizationContext: false, minimumSegmentSize: 16 * 1024);

    private readonly ServiceStream _stream;
    private readonly Pipe _input = new(Options), _output = new(Options);
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _sending = Task.CompletedTask;

    public MeshConnection(ServiceStream stream)
    {
        _stream = stream;
        Transport = new DuplexPipe(_input.Reader, _output.Writer);
        RemoteEndPoint = AddressOf(stream.Tunnel.Peer);
        LocalEndPoint = new IPEndPoint(IPAddress.IPv6Any, 0);
        Features.Set(stream);
    }

    /// <summary>Runs the connection until Kestrel has disposed it.</summary>
    /// <param name="tryStart">Passes it to Kestrel, given whether it is HTTP/2.</param>
    /// <param name="broken">Cancelled if the stream breaks.</param>
    public async Task RunAsync(Func<bool, bool> tryStart, CancellationToken broken)
    {
        using CancellationTokenSource closed = new(), done = new();
        ConnectionClosed = closed.Token;
        Task receiving = ReceiveAsync(done.Token);
        _sending = SendAsync(broken);
        if (!tryStart(await HasHttp2PrefaceAsync()))
        {
            _stream.Abort("the server is stopping");
            await DisposeAsync();
        }

        await Task.WhenAny(receiving, _stream.Tunnel.Ended, _disposed.Task);
        await closed.CancelAsync();
        await _disposed.Task;
        await done.CancelAsync();
        await receiving;
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _output.Reader.CancelPendingRead();
        _stream.Tunnel.Abort(new(MeshErrors.StreamAborted, "the server has aborted the connection"), sendsQueued: true);
    }

    public override async ValueTask DisposeAsync()
    {
        await _input.Reader.CompleteAsync();
        await _output.Writer.CompleteAsync();
        await _sending;

        // A stopping host waits only for this call, and then aborts the streams that are still open.
        _stream.Tunnel.EndHandler();
        _disposed.TrySetResult();
        await base.DisposeAsync();
    }

    // A request without an address counts as local in many guards. This one is in the unique local range fd00::/8, and stable for a member.
    private static IPEndPoint AddressOf(PeerId member) => new(new IPAddress([0xfd, .. Convert.FromHexString(member.ToString()).AsSpan(0, 15)]), 0);

    private async Task<bool> HasHttp2PrefaceAsync()
    {
        using CancellationTokenSource timeout = new(PrefaceTimeout);
        try
        {
            ReadOnlySequence<byte> first = (await _input.Reader.ReadAtLeastAsync(4, timeout.Token)).Buffer;
            bool isHttp2 = new SequenceReader<byte>(first).IsNext("PRI "u8);
            _input.Reader.AdvanceTo(first.Start);
            return isHttp2;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            return false;
        }
    }

    private async Task ReceiveAsync(CancellationToken done)
    {
        try
        {
            await _stream.CopyToAsync(_input.Writer, done);
            await _input.Writer.CompleteAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            await _input.Writer.CompleteAsync(new ConnectionResetException(error.Message, error));
        }
    }

    private async Task SendAsync(CancellationToken broken)
    {
        try
        {
            await _output.Reader.CopyToAsync(_stream, broken);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The receiving side reports it.
        }

        await _output.Reader.CompleteAsync();
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}

using System.Net;
using System.Net.Sockets;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Hub;

/// <summary>Answers STUN Binding requests on one UDP socket.</summary>
internal sealed class StunListener : IDisposable
{
    // A request can carry a forged source, so the responses to one address are limited. Addresses share a fixed number of buckets.
    private const int Buckets = 1024;
    private const int ResponsesPerSecond = 200;
    private const int ResponseBurst = 1000;

    private const int MaxRequestBytes = 1500;
    private const int RequestsPerTurn = 64;

    private readonly TokenBucket[] _buckets = [.. Enumerable.Repeat(new TokenBucket(ResponsesPerSecond, ResponseBurst), Buckets)];
    private readonly Socket _socket;
    private readonly TraversalCounters _counters;
    private readonly MonotonicClock _clock;
    private volatile bool _isDisposed;

    /// <exception cref="SocketException">The address is taken, or not this machine's.</exception>
    public StunListener(IPEndPoint address, TraversalCounters counters, TimeProvider time)
    {
        _counters = counters;
        _clock = new(time);
        _socket = DatagramSockets.Open(address);
        Address = (IPEndPoint)_socket.LocalEndPoint!;
        _ = RunAsync();
    }

    public IPEndPoint Address { get; }

    public void Dispose()
    {
        _isDisposed = true;
        _socket.Dispose();
    }

    private async Task RunAsync()
    {
        byte[] request = new byte[MaxRequestBytes], response = new byte[StunResponder.MaxResponseBytes];
        AddressFamily family = Address.AddressFamily;
        SocketAddress sender = new(family, SocketAddressFormat.SizeOf(family)), recipient = new(family, SocketAddressFormat.SizeOf(family));
        for (var handled = 0; !_isDisposed; handled = (handled + 1) % RequestsPerTurn)
        {
            // Under a flood every receive completes at once, and the loop would keep its thread from the sessions.
            if (handled == 0)
                await Task.Yield();
            try
            {
                int received = await _socket.ReceiveFromAsync(request, SocketFlags.None, sender);
                UdpAddress from = SocketAddressFormat.TakeSender(sender, family);
                int length = StunResponder.Respond(request.AsSpan(0, received), from, response);
                if (length == 0 || !MayAnswer(from))
                    continue;
                _counters.AddStunResponse();
                SocketAddressFormat.TryWrite(from, recipient.Buffer.Span, family == AddressFamily.InterNetworkV6);
                await _socket.SendToAsync(response.AsMemory(0, length), SocketFlags.None, recipient);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // An oversized request, an unreachable sender or the end of the socket: none concerns the next request.
            }
        }
    }

    private bool MayAnswer(UdpAddress from)
    {
        UInt128 key = from.IsIPv4 ? from.Ip : from.Ip >> 64;
        return _buckets[(uint)key.GetHashCode() % Buckets].TryTake(_clock.Now);
    }
}

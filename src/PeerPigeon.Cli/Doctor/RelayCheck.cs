using System.Buffers.Binary;
using System.Security.Cryptography;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Sends a packet through a hub's relay and back, with the client that links use.</summary>
internal static class RelayCheck
{
    private const string Check = "relay";
    private const string CheckAccess =
        "check that proxies forward WebSockets with their query string; if the hub admits clients to some networks only, specify yours with --network";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(12), Poll = TimeSpan.FromMilliseconds(20);

    public static async Task<Finding> RunAsync(
        Uri hub, NetworkName network, Func<CancellationToken, ValueTask<string?>>? token, TimeProvider time, CancellationToken stop)
    {
        using WebSocketSignalingConnector connector = new(time: time);
        PeerId self = PeerId.FromBytes(RandomNumberGenerator.GetBytes(20));
        using RelayClient relay = new((IRelayConnector)connector.With(hub, token), self, network, time);
        UInt128 key = BinaryPrimitives.ReadUInt128BigEndian(RandomNumberGenerator.GetBytes(16));
        Echo echo = new(time);
        relay.UseHub(hub);
        using IRelayChannel near = relay.Open(key, echo), far = relay.Open(RelayFrame.Counterpart(key), echo);

        long start = time.GetTimestamp(), sentAt = 0;
        while (!echo.Received.IsCompleted && relay.Fault is null && time.GetElapsedTime(start) < Timeout)
        {
            if (sentAt == 0 && relay.IsConnected)
            {
                sentAt = time.GetTimestamp();
                near.Send(Packet(), Stun.HeaderBytes);
            }

            await Task.Delay(Poll, time, stop);
        }

        return echo.Received.IsCompleted
            ? Finding.Ok(Check, $"the hub's relay returns a packet in {time.GetElapsedTime(sentAt, await echo.Received).TotalMilliseconds:0} ms")
            : Finding.Warning(
                Check, $"the hub's relay cannot be used: {Printable.Of(relay.Fault?.Reason ?? $"no answer within {Timeout.TotalSeconds:0} s")}",
                relay.Fault is { IsFull: true } ? PathDiagnosis.RelayFull : CheckAccess);
    }

    // The relay carries nothing but STUN and DTLS.
    private static byte[] Packet()
    {
        byte[] packet = new byte[Stun.HeaderBytes];
        _ = new StunWriter(packet, StunMethod.Binding, StunClass.Indication, RandomNumberGenerator.GetBytes(Stun.TransactionBytes));
        return packet;
    }

    private sealed class Echo(TimeProvider time) : IRelayReceiver
    {
        private readonly TaskCompletionSource<long> _received = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The timestamp of the packet's return.</summary>
        public Task<long> Received => _received.Task;

        public void OnReady()
        {
            // The packet is sent once the hub has accepted the connection, so that the round trip excludes the connection setup.
        }

        public void OnDatagrams(Memory<byte> datagrams, int segment) => _received.TrySetResult(time.GetTimestamp());
    }
}

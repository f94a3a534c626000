using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Tests whether the UDP path to the hub's STUN port carries what a link sends: full-size packets, and DTLS.</summary>
internal static class PathCheck
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public static async Task<PathResult> RunAsync(string host, int port, AddressFamily family, TimeProvider time, CancellationToken stop)
    {
        try
        {
            if (await Dns.GetHostAddressesAsync(host, family, stop) is not [var address, ..])
                return PathResult.Untested;
            var server = UdpAddress.From(address, port);
            using IDatagramSocket socket = DatagramSockets.Bind(new(IPAddress.IPv6Any, 0), DatagramSocketKind.Plain);
            StunPathTest test = new(RandomNumberGenerator.Fill);
            while (test.NextRound() is { Count: > 0 } requests)
            {
                requests.ForEach(request => socket.Send(server, request, request.Length));
                await Task.Delay(Interval, time, stop);
                socket.Receive(test, timeoutMicros: 0);
            }

            return test.Result;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return PathResult.Untested;
        }
    }
}

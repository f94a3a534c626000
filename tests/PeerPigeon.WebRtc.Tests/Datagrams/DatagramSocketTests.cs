using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;

namespace PeerPigeon.WebRtc.Tests;

public sealed class PlainDatagramSocketTests() : DatagramSocketTests(DatagramSocketKind.Plain)
{
    [Theory]
    [InlineData("192.0.2.7")]       // as macOS reports it
    [InlineData("::ffff:192.0.2.7")]
    public void A_dual_mode_socket_reads_an_IPv4_sender_in_either_form(string reported)
    {
        SocketAddress sender = new IPEndPoint(IPAddress.Parse(reported), 3478).Serialize();
        SocketAddress received = new(AddressFamily.InterNetworkV6, SocketAddressFormat.IPv6Bytes);
        sender.Buffer[..sender.Size].CopyTo(received.Buffer);
        received.Size = sender.Size;

        Assert.Equal(UdpAddress.From(IPAddress.Parse("192.0.2.7"), 3478), SocketAddressFormat.TakeSender(received, AddressFamily.InterNetworkV6));
        Assert.Equal(SocketAddressFormat.IPv6Bytes, received.Size);
    }
}

public sealed class BatchedDatagramSocketTests() : DatagramSocketTests(DatagramSocketKind.Batched);

public sealed class SegmentedDatagramSocketTests() : DatagramSocketTests(DatagramSocketKind.Segmented)
{
    [Fact]
    public void Linux_system_calls_are_used_unless_the_portable_code_is_selected()
    {
        using IDatagramSocket socket = DatagramSockets.Bind(new(IPAddress.Loopback, 0));

        Assert.Equal(Platform.UsesLinuxFeatures, socket is not PlainDatagramSocket);
    }

    [LinuxFact("UDP segmentation offload")]
    [SupportedOSPlatform("linux")]
    public void Datagrams_are_sent_individually_where_segmentation_offload_is_refused()
    {
        const int SolSocket = 1, SoNoCheck = 11;
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        socket.SetRawSocketOption(SolSocket, SoNoCheck, BitConverter.GetBytes(1));   // without checksums the kernel does not segment
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var here = new LinuxDatagramSocket(socket, segmenting: true);
        using IDatagramSocket there = DatagramSockets.Bind(new(IPAddress.Loopback, 0));
        byte[] datagrams = new byte[5_500];
        new Random(3).NextBytes(datagrams);

        here.Send(there.Local, datagrams, 1_000);
        List<(UdpAddress From, byte[] Bytes)> taken = Take(there, 6);

        Assert.Equal([1_000, 1_000, 1_000, 1_000, 1_000, 500], taken.Select(one => one.Bytes.Length));
        Assert.Equal(datagrams, taken.SelectMany(one => one.Bytes));
        Assert.Equal(0, here.DroppedSends);
    }
}

/// <summary>The contract of every socket kind. On a system with only one kind, that one is tested three times.</summary>
public abstract class DatagramSocketTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    private readonly DatagramSocketKind _kind;

    private protected DatagramSocketTests(DatagramSocketKind kind) => _kind = kind;

    /// <summary>::1 only where the machine has it.</summary>
    public static TheoryData<string> Addresses => HasIPv6 ? ["127.0.0.1", "::1"] : ["127.0.0.1"];

    private static bool HasIPv6
    {
        get
        {
            try
            {
                using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp);
                socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        }
    }

    [Theory, MemberData(nameof(Addresses))]
    public void Datagram_makes_a_round_trip(string address)
    {
        using IDatagramSocket here = Bind(address), there = Bind(address);
        here.Send(there.Local, [1, 2, 3], 3);
        (UdpAddress from, byte[] bytes) = Assert.Single(Take(there, 1));
        Assert.Equal([1, 2, 3], bytes);
        Assert.Equal(here.Local, from);

        there.Send(from, [4, 5], 1_200);

        Assert.Equal([4, 5], Assert.Single(Take(here, 1)).Bytes);
    }

    [Theory, MemberData(nameof(Addresses))]
    public void Segments_arrive_as_datagrams_in_order(string address)
    {
        using IDatagramSocket here = Bind(address), there = Bind(address);
        byte[] datagrams = new byte[(10 * 1_200) + 345];
        new Random(1).NextBytes(datagrams);

        here.Send(there.Local, datagrams, 1_200);
        List<(UdpAddress From, byte[] Bytes)> taken = Take(there, 11);

        Assert.Equal([.. Enumerable.Repeat(1_200, 10), 345], taken.Select(one => one.Bytes.Length));
        Assert.Equal(datagrams, taken.SelectMany(one => one.Bytes));
        Assert.All(taken, one => Assert.Equal(here.Local, one.From));
    }

    [Fact]
    public void Segments_beyond_the_limit_of_one_system_call_all_arrive()
    {
        using IDatagramSocket here = Bind(), there = Bind();
        byte[] datagrams = new byte[(2 * here.MaxSegments * 100) + 1];

        here.Send(there.Local, datagrams, 100);

        Assert.Equal((2 * here.MaxSegments) + 1, Take(there, (2 * here.MaxSegments) + 1).Count);
    }

    [Fact]
    public void Segments_above_the_offload_size_limit_arrive()
    {
        using IDatagramSocket here = Bind(), there = Bind();
        byte[] datagrams = new byte[3 * 30_000];
        new Random(2).NextBytes(datagrams);

        here.Send(there.Local, datagrams, 30_000);

        Assert.Equal(datagrams, Take(there, 3).SelectMany(one => one.Bytes));
    }

    [Fact]
    public void Receive_with_zero_timeout_returns_nothing_when_idle()
    {
        using IDatagramSocket socket = Bind();
        Assert.Equal(0, socket.Receive(new RecordingSink(), 0));
        Assert.Equal(0, socket.Receive(new RecordingSink(), 1_000));
    }

    [Fact]
    public void Sending_to_a_closed_port_is_not_an_error()
    {
        using IDatagramSocket here = Bind();
        UdpAddress gone;
        using (IDatagramSocket there = Bind())
            gone = there.Local;

        for (int i = 0; i < 5; i++)
            here.Send(gone, new byte[2_500], 1_000);

        Assert.Equal(0, here.Receive(new RecordingSink(), 0));
    }

    [Fact]
    public void Datagrams_that_cannot_be_sent_are_counted()
    {
        using IDatagramSocket here = Bind();

        here.Send(UdpAddress.From(IPAddress.Parse("2001:db8::1"), 9), new byte[2_500], 1_000);   // IPv6 from a socket of IPv4
        here.Send(UdpAddress.From(IPAddress.Loopback, 9), new byte[70_000], 70_000);             // longer than any datagram can be

        Assert.Equal(4, here.DroppedSends);
    }

    [Fact]
    public void Receive_returns_a_bounded_batch_during_a_flood()
    {
        using IDatagramSocket here = Bind(), there = Bind();
        for (int i = 0; i < 200; i++)
            here.Send(there.Local, [7], 1);

        int first = there.Receive(new RecordingSink(), -1);

        Assert.InRange(first, 1, 64);
        Assert.Equal(200 - first, Take(there, 200 - first).Count);
    }

    [Fact]
    public void Empty_datagram_is_delivered()
    {
        using IDatagramSocket there = Bind();
        using var here = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        here.SendTo([], there.Local.ToEndPoint());
        here.SendTo([1], there.Local.ToEndPoint());

        Assert.Equal([[], [1]], Take(there, 2).Select(one => one.Bytes));
    }

    [Fact]
    public void Wildcard_socket_accepts_both_address_families()
    {
        using IDatagramSocket wide = DatagramSockets.Bind(new(IPAddress.IPv6Any, 0), _kind);
        string[] addresses = HasIPv6 ? ["127.0.0.1", "::1"] : ["127.0.0.1"];
        foreach (string address in addresses)
        {
            using IDatagramSocket narrow = Bind(address);
            narrow.Send(UdpAddress.From(IPAddress.Parse(address), wide.Local.Port), [1, 2, 3, 4], 2);
            Assert.All(Take(wide, 2), one => Assert.Equal(narrow.Local, one.From));
            wide.Send(narrow.Local, [5, 6, 7, 8], 2);
            Assert.Equal([[5, 6], [7, 8]], Take(narrow, 2).Select(one => one.Bytes));
        }
    }

    [Fact]
    public void Binding_fails_on_a_port_in_use_and_succeeds_after_it_is_freed()
    {
        IDatagramSocket first = Bind();
        Assert.Throws<SocketException>(() => DatagramSockets.Bind(first.Local.ToEndPoint(), _kind));
        first.Dispose();
        first.Dispose();

        using IDatagramSocket second = DatagramSockets.Bind(first.Local.ToEndPoint(), _kind);
        Assert.Equal(first.Local, second.Local);
    }

    [Fact]
    public void Sending_and_receiving_allocate_nothing()
    {
        using IDatagramSocket here = Bind(), there = Bind();
        byte[] datagrams = new byte[5 * 1_200];
        var sink = new Counter();
        Exchange(here, there, datagrams, sink, 50);

        long before = GC.GetAllocatedBytesForCurrentThread();
        Exchange(here, there, datagrams, sink, 200);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, here is PlainDatagramSocket ? 200 * 1_000 : 0);
    }

    private static void Exchange(IDatagramSocket here, IDatagramSocket there, byte[] datagrams, Counter sink, int times)
    {
        for (int i = 0; i < times; i++)
        {
            here.Send(there.Local, datagrams, 1_200);
            for (int taken = 0; taken < 5;)
                taken += there.Receive(sink, 1_000_000);
        }
    }

    private IDatagramSocket Bind(string address = "127.0.0.1") =>
        DatagramSockets.Bind(new(IPAddress.Parse(address), 0), _kind);

    private protected static List<(UdpAddress From, byte[] Bytes)> Take(IDatagramSocket socket, int count)
    {
        var taken = new RecordingSink();
        using var guard = new CancellationTokenSource(HangGuard);
        while (taken.Count < count)
        {
            guard.Token.ThrowIfCancellationRequested();
            socket.Receive(taken, 1_000_000);
        }

        return taken;
    }

    private sealed class RecordingSink : List<(UdpAddress From, byte[] Bytes)>, IDatagramSink
    {
        public void OnDatagram(UdpAddress from, Span<byte> datagram) => Add((from, datagram.ToArray()));
    }

    private sealed class Counter : IDatagramSink
    {
        public long Bytes { get; private set; }

        public void OnDatagram(UdpAddress from, Span<byte> datagram) => Bytes += datagram.Length;
    }
}

using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>How TURN allocations recover when the server or the path to it is lost, in virtual time.</summary>
public sealed partial class IceServersTests : IIceServerHost, IDisposable
{
    private const long Second = 1_000_000;

    private readonly BlockingCollection<Action<long>> _posted = [];
    private readonly FakeTurn _turn = new(UdpAddress.From(IPAddress.Loopback, 3_478));
    private readonly FakeTurn _other = new(UdpAddress.From(IPAddress.Parse("127.0.0.2"), 3_478));
    private readonly Dictionary<UdpAddress, FakeTurn> _turns;
    private readonly Dictionary<string, IPAddress[]> _names = [];
    private readonly List<string> _trouble = [];
    private readonly List<long> _asked = [];
    private IceServers? _servers;
    private long _now = Second;
    private int _announced;
    private UdpAddress? _stun;

    public IceServersTests() => _turns = new() { [_turn.Address] = _turn, [_other.Address] = _other };

    public bool IsIPv6Only { get; private set; }

    public void Dispose()
    {
        _servers?.Dispose();
        _posted.Dispose();
    }

    [Fact]
    public void Unresponsive_server_is_retried_with_backoff()
    {
        _turn.Loses = _ => true;
        Start("turn:127.0.0.1");

        Run(40 * 60 * Second);

        long[] tries = [.. _asked.Where((at, i) => i == 0 || at - _asked[i - 1] > 5 * Second)];
        long gaveUpAfter = (250 + 500 + 1_000 + (5 * 2_000)) * 1_000L;
        Assert.Equal([30, 60, 120, 240, 300, 300], tries.Zip(tries.Skip(1), (a, b) => (b - a - gaveUpAfter) / Second).Take(6));
        Assert.Contains(_trouble, text => text.Contains("did not answer", StringComparison.Ordinal));
        Assert.Empty(_servers!.Candidates);
    }

    [Fact]
    public void Lost_allocation_is_recreated_and_announced()
    {
        Start("turn:127.0.0.1");
        Run(0);
        UdpAddress before = Relay().Address;
        Run(60 * Second);
        _turn.Loses = _ => true;
        Run(600 * Second);
        Assert.DoesNotContain(_servers!.Candidates, candidate => candidate.Type == IceCandidateType.Relayed);
        _turn.Loses = _ => false;
        _announced = 0;

        Run(300 * Second);

        Assert.NotEqual(before, Relay().Address);
        Assert.Equal(1, Relay().Relay);
        Assert.Equal(1, _announced);
    }

    [Fact]
    public void Stable_allocation_is_retried_one_second_after_it_fails()
    {
        Start("turn:127.0.0.1");
        Run(60 * Second);
        _turn.Refuses = (method, _) => method is StunMethod.Refresh or StunMethod.Allocate ? 500 : 0;
        Run(480 * Second);
        Assert.Contains("refused an allocation with error 500", Assert.Single(_trouble), StringComparison.Ordinal);
        _turn.Refuses = (_, _) => 0;

        Run(2 * Second);

        Assert.Equal(_turn.Relayed, Relay().Address);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Credentials_that_were_refused_are_not_tried_again(bool isPion)
    {
        _turn.IsPion = isPion;
        Start("turn:127.0.0.1", credential: "wrong");
        Run(20 * Second);
        int asked = _asked.Count;

        Run(24 * 3_600 * Second);

        Assert.Equal((asked, Deadline.None), (_asked.Count, _servers!.Due));
        Assert.Contains("which are not retried", Assert.Single(_trouble), StringComparison.Ordinal);
    }

    [Fact]
    public void Refused_credentials_are_reported_until_new_ones_are_accepted()
    {
        Start("stun:127.0.0.3");
        Provide("turn:127.0.0.1", credential: "expired");
        Assert.Equal(new(IceServerAddress.Parse("turn:127.0.0.1"), RefusesCredentials: true, IsProvided: true), _servers!.TurnFault);

        Provide("turn:127.0.0.1");

        Assert.Null(_servers.TurnFault);
    }

    [Theory, InlineData(486), InlineData(508)]
    public void Server_without_capacity_is_retried_every_minute(int error)
    {
        _turn.Refuses = (_, _) => error;
        Start("turn:127.0.0.1");

        Run(10 * 60 * Second);

        Assert.All(_asked.Distinct().Zip(_asked.Distinct().Skip(1)), pair => Assert.Equal(60 * Second, pair.Second - pair.First));
        Assert.Equal(11, _asked.Distinct().Count());
    }

    [Fact]
    public void Alternate_server_redirect_is_followed()
    {
        (_turn.Refuses, _turn.Alternate) = ((_, _) => StunError.TryAlternate, _other.Address);
        Start("turn:127.0.0.1");

        Run(0);

        Assert.Equal((1, _other.Relayed), (Relay().Relay, Relay().Address));
        Assert.Empty(_trouble);
    }

    [Fact]
    public void Redirect_loop_is_not_followed()
    {
        (_turn.Refuses, _turn.Alternate) = ((_, _) => StunError.TryAlternate, _other.Address);
        (_other.Refuses, _other.Alternate) = ((_, _) => StunError.TryAlternate, _turn.Address);
        Start("turn:127.0.0.1");

        Run(29 * Second);

        Assert.Equal((1, 1), (_turn.Log.Count, _other.Log.Count));
        Assert.Contains(
            "TURN server 127.0.0.2:3478: is overloaded and redirects to 127.0.0.1:3478 (300)", Assert.Single(_trouble), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("169.254.1.1")]
    [InlineData("0.0.0.0")]
    [InlineData("224.0.0.1")]
    public void Redirect_to_an_unacceptable_address_is_not_followed(string alternate)
    {
        var server = new FakeTurn(UdpAddress.From(IPAddress.Parse("192.0.2.1"), 3_478))
        {
            Refuses = (_, _) => StunError.TryAlternate,
            Alternate = UdpAddress.From(IPAddress.Parse(alternate), 80),
        };
        _turns.Add(server.Address, server);
        Start("turn:192.0.2.1");

        Run(29 * Second);

        Assert.Contains("which cannot be used either", Assert.Single(_trouble), StringComparison.Ordinal);
    }

    [Fact]
    public void Stale_allocation_is_avoided_by_using_another_port()
    {
        using var server = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
        {
            ReceiveTimeout = (int)Side.WaitLimit.TotalMilliseconds
        };
        server.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var turn = new FakeTurn(UdpAddress.From((IPEndPoint)server.LocalEndPoint!))
        {
            Refuses = (method, _) => method == StunMethod.Allocate ? StunError.AllocationMismatch : 0
        };
        _turns.Add(turn.Address, turn);
        Start($"turn:127.0.0.1:{turn.Address.Port}");
        Run(0);
        turn.Refuses = (_, _) => 0;

        EndPoint from = new IPEndPoint(IPAddress.Any, 0);
        byte[] buffer = new byte[2_000];
        while (_servers!.Candidates.IsEmpty)
        {
            int length = server.ReceiveFrom(buffer, ref from);
            server.SendTo(turn.Take(buffer.AsSpan(0, length))!, from);
            Assert.True(_posted.TryTake(out var action, Side.WaitLimit), "no answer was taken");
            action(_now);
        }

        Assert.Equal(turn.Relayed, Assert.Single(_servers.Candidates).Address);
        Assert.Empty(_trouble);

        _servers.Close(_now);
        turn.Take(buffer.AsSpan(0, server.ReceiveFrom(buffer, ref from)));
        Assert.Equal("Refresh 0", turn.Log[^1]);
    }

    [Fact]
    public void A_STUN_server_that_moved_is_found_by_its_name()
    {
        _names["stun.example"] = [IPAddress.Parse("127.0.0.8")];
        Start("stun:stun.example");
        Run(20 * Second);
        _names["stun.example"] = [IPAddress.Parse("127.0.0.9")];
        _stun = UdpAddress.From(IPAddress.Parse("127.0.0.9"), 3_478);

        Run(12 * Second);

        Assert.Equal(IceCandidateType.ServerReflexive, Assert.Single(_servers!.Candidates).Type);
    }

    [Fact]
    public void Another_address_of_the_host_name_is_tried_when_one_fails()
    {
        _turn.Loses = _ => true;
        _names["turn.example"] = [IPAddress.Parse("2001:db8::1"), _turn.Address.ToIP(), _other.Address.ToIP()];
        Start("turn:turn.example", local: IPAddress.IPv6Any);

        Run(60 * Second);

        Assert.Equal(_other.Relayed, Relay().Address);
    }

    [Fact]
    public void Lost_TCP_connection_is_reopened()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        Start($"turn:127.0.0.1:{((IPEndPoint)listener.LocalEndPoint!).Port}?transport=tcp");
        using (Socket first = listener.Accept())
        {
            Serve(first, () => _servers!.Candidates.Length > 0);
            Run(60 * Second);
        }

        Next(() => _trouble.Count > 0);
        Assert.Contains("closed the connection", Assert.Single(_trouble), StringComparison.Ordinal);
        Assert.Empty(_servers!.Candidates);
        UdpAddress before = _turn.Relayed;
        Run(Second);

        using Socket second = listener.Accept();
        Serve(second, () => _servers.Candidates.Length > 0);

        Assert.NotEqual(before, Relay().Address);
        Assert.Equal(_turn.Relayed, Relay().Address);
    }

    [Fact]
    public async Task Allocation_over_TCP_is_released_on_close()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        for (var round = 0; round < 100; round++)
        {
            Start($"turn:127.0.0.1:{((IPEndPoint)listener.LocalEndPoint!).Port}?transport=tcp");
            using Socket client = listener.Accept();
            Serve(client, () => _servers!.Candidates.Length > 0);
            _turn.Log.Clear();

            _servers!.Close(_now);
            _servers.Dispose();

            var stream = new TurnStream();
            for (int count; (count = await client.ReceiveAsync(stream.GetReadBuffer()).AsTask().WaitAsync(Side.WaitLimit)) > 0;)
            {
                stream.Advance(count);
                while (stream.TryTake(out var message))
                    _turn.Take(message);
            }

            Assert.Equal(["Refresh 0"], _turn.Log);
            client.Close();
            await _servers.WaitForCloseAsync().WaitAsync(Side.WaitLimit);
            Take();
        }
    }

    [Fact]
    public void Unreachable_TCP_server_is_reported_and_retried()
    {
        int port;
        using (var free = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
        {
            free.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            port = ((IPEndPoint)free.LocalEndPoint!).Port;
        }

        Start($"turn:127.0.0.1:{port}?transport=tcp");
        Next(() => _trouble.Count == 1);
        Run(29 * Second);
        Assert.Single(_trouble);
        Run(Second);
        Next(() => _trouble.Count == 2);

        Assert.Contains($"TURN server 127.0.0.1:{port}: no TCP connection", _trouble[1], StringComparison.Ordinal);
    }

    void IIceServerHost.Post(Action<long> action) => _posted.Add(action);

    void IIceServerHost.Warn(string what) => _trouble.Add(what);

    Task IIceServerHost.Delay(TimeSpan time) => throw new InvalidOperationException("addresses need no second look");

    Task<IPAddress[]> IIceServerHost.ResolveAsync(string host) =>
        Task.FromResult(_names.TryGetValue(host, out IPAddress[]? known) ? known : [IPAddress.Parse(host)]);

    void IIceServerHost.Send(UdpAddress to, ReadOnlySpan<byte> datagram)
    {
        _asked.Add(_now);
        bool isBinding = StunReader.TryParse(datagram, out StunReader request) && request.Method == StunMethod.Binding;
        byte[]? answer = to == _stun && isBinding ? See(datagram) : _turns.GetValueOrDefault(to)?.Take(datagram);
        if (answer is not null)
            _posted.Add(now => _servers!.Receive(now, to, answer));
    }

    void IIceServerHost.OnRelayedDatagram(IcePath path, Span<byte> datagram)
    {
        // These tests relay no data.
    }

    void IIceServerHost.Announce(long now) => _announced++;

    private static byte[] See(ReadOnlySpan<byte> request)
    {
        byte[] answer = new byte[100];
        var writer = new StunWriter(answer, StunMethod.Binding, StunClass.Success, request.Slice(8, Stun.TransactionBytes));
        writer.XorAddress(StunAttribute.XorMappedAddress, UdpAddress.FromIPv4(0xCB00_7101, 5_001));
        return answer[..writer.Length];
    }

    private IceCandidate Relay() => Assert.Single(_servers!.Candidates, candidate => candidate.Type == IceCandidateType.Relayed);

    private void Start(string url, string credential = "secret", IPAddress? local = null)
    {
        _servers = new(
            [new(url) { Username = "pigeon", Credential = credential }], UdpAddress.From(local ?? IPAddress.Loopback, 5_000), new SplitMix(1).Fill,
            this);
        _servers.Start();
        Take();
    }

    private void Provide(string url, string credential = "secret")
    {
        _servers!.Provide(_now, new([new(url) { Username = "pigeon", Credential = credential }], PublicAddress: null));
        Run(Second);
    }

    private void Take()
    {
        while (_posted.TryTake(out var action))
            action(_now);
    }

    /// <summary>Runs the work that other threads post until a condition is true.</summary>
    private void Next(Func<bool> until)
    {
        while (!until())
        {
            Assert.True(_posted.TryTake(out var action, Side.WaitLimit), "nothing more happens");
            action(_now);
        }
    }

    private void Run(long micros)
    {
        long end = _now + micros;
        Take();
        while (_servers!.Due <= end)
        {
            _now = Math.Max(_now, _servers.Due);
            _servers.OnDeadline(_now);
            Take();
        }

        _now = end;
    }

    /// <summary>Answers requests over a connection until a condition is true.</summary>
    private void Serve(Socket client, Func<bool> until)
    {
        var stream = new TurnStream();
        client.ReceiveTimeout = (int)Side.WaitLimit.TotalMilliseconds;
        while (!until())
        {
            stream.Advance(client.Receive(stream.GetReadBuffer().Span));
            while (stream.TryTake(out var message))
                client.Send(_turn.Take(message)!);
            Assert.True(_posted.TryTake(out var action, Side.WaitLimit), "no answer was taken");
            action(_now);
        }
    }
}

namespace PeerPigeon.Transport.Tests;

public sealed class SocketKeepAliveTests : IDisposable
{
    private readonly VirtualTime _time = new();
    private readonly List<double> _pings = [], _pongs = [];
    private readonly SocketKeepAlive _keepAlive;
    private bool _answers = true;
    private double? _diedAt;

    public SocketKeepAliveTests() =>
        _keepAlive = new(new(TimeSpan.FromSeconds(50), TimeSpan.FromSeconds(7)), _time, OnSend, () => _diedAt = Now);

    private double Now => _time.GetElapsedTime(0).TotalSeconds;

    public void Dispose() => _keepAlive.Dispose();

    [Fact]
    public void Idle_socket_is_pinged_once_per_interval_until_it_stops_answering()
    {
        Pass(120);
        _answers = false;
        Pass(120);

        Assert.Equal([50, 100, 150], _pings);
        Assert.Equal(157, _diedAt);
    }

    [Fact]
    public void Message_after_a_silence_reveals_a_dead_socket_within_eight_seconds()
    {
        Pass(20);
        _answers = false;

        _keepAlive.OnSending();
        Pass(20);

        Assert.Equal(28, _diedAt);
    }

    [Fact]
    public void Messages_in_one_direction_cause_a_ping_every_five_seconds()
    {
        for (var second = 0; second < 16; second++)
        {
            _keepAlive.OnSending();
            Pass(1);
        }

        Assert.Equal([5, 10, 15], _pings);
    }

    [Fact]
    public void Replies_make_pings_unnecessary()
    {
        for (var request = 0; request < 10; request++)
        {
            Pass(30);
            _keepAlive.OnSending();
            Pass(0.5);
            _keepAlive.OnReceived(bytes: 1000);
            _keepAlive.OnMessageEnded();
        }

        Assert.Empty(_pings);
        Assert.Empty(_pongs);
    }

    [Fact]
    public void Message_that_arrives_slowly_causes_a_pong_every_second()
    {
        for (var read = 0; read < 8; read++)
        {
            _keepAlive.OnReceived(bytes: 1400);
            Pass(0.5);
        }

        _keepAlive.OnMessageEnded();
        Pass(120);

        Assert.Equal([1, 2, 3], _pongs);
    }

    private void OnSend(ControlFrame frame)
    {
        if (frame == ControlFrame.Pong)
        {
            _pongs.Add(Now);
            return;
        }

        _pings.Add(Now);
        if (_answers)
            _keepAlive.OnReceived(bytes: 2);
    }

    private void Pass(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));
}

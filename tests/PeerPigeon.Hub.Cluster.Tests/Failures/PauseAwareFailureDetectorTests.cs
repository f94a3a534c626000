using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster.Tests;

public sealed class PauseAwareFailureDetectorTests
{
    private static readonly Config Settings = HoconConfig.Parse(
        "threshold = 8, max-sample-size = 1000, min-std-deviation = 100ms, acceptable-heartbeat-pause = 3s, heartbeat-interval = 1s");

    private readonly PauseAwareFailureDetector _detector;
    private readonly PhiAccrualFailureDetector _standard;
    private long _now = 1_000_000;

    public PauseAwareFailureDetectorTests()
    {
        _detector = new(Settings, () => _now, _ => Assert.Fail("there is no grace period"));
        _standard = new(8, 1000, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(1), () => _now);
        for (var i = 0; i < 30; i++)
        {
            _now += 1_000;
            _detector.HeartBeat();
            _standard.HeartBeat();
        }
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(100)]
    public void Process_that_runs_on_time_detects_a_failure_when_the_standard_detector_does(int queryEveryMs)
    {
        do
        {
            _now += queryEveryMs;
            Assert.Equal(_standard.IsAvailable, _detector.IsAvailable);
        }
        while (_standard.IsAvailable);
    }

    [Fact]
    public void Local_pause_does_not_make_the_other_process_unavailable()
    {
        for (var pause = 0; pause < 10; pause++)
        {
            _now += 60_000;
            Assert.False(_standard.IsAvailable);
            Assert.True(_detector.IsAvailable);
            _detector.HeartBeat();
        }
    }

    [Theory]
    [InlineData(1, 7)]
    [InlineData(3, 27)]
    [InlineData(null, 61)]
    public void Silent_process_is_available_until_a_probe_fails_or_its_grace_period_ends(int? failingProbe, int seconds)
    {
        var probes = 0;
        PauseAwareFailureDetector detector = new(
            HoconConfig.Parse("slow-process-grace = 60s").WithFallback(Settings), () => _now,
            suspicion => suspicion.IsConfirmed = ++probes == failingProbe);
        detector.HeartBeat();
        long start = _now;

        while (detector.IsAvailable && _now - start < 100_000)
            _now += 1_000;

        Assert.Equal(seconds, (_now - start) / 1_000);
        detector.HeartBeat();
        Assert.True(detector.IsAvailable);
    }

    [Fact]
    public void Probe_succeeds_only_while_the_port_is_open_even_if_its_process_accepts_nothing()
    {
        using TcpListener stalled = new(IPAddress.Loopback, 0);
        stalled.Start();
        var process = Address.Parse($"akka.tcp://pigeon-hub@{stalled.LocalEndpoint}");
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        Assert.True(SlowMemberActor.IsListening(process));
        Assert.False(SlowMemberActor.IsListening(process.WithPort(((IPEndPoint)closed.LocalEndPoint!).Port)));
    }

    [Fact]
    public void Overloaded_process_detects_a_failure_after_five_rounds_and_a_recovery_at_once()
    {
        List<bool> rounds = [];
        for (var i = 0; i < 6; i++)
        {
            _now += 4_000;
            rounds.Add(_detector.IsAvailable);
        }

        Assert.Equal([true, true, true, true, false, false], rounds);
        _detector.HeartBeat();
        Assert.True(_detector.IsAvailable);
    }
}

using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class LinkLagDetectorTests
{
    private const int PingBytes = 16 * 1024;

    private readonly ManualClock _clock = new();
    private readonly Queue<LinkControl.Ping> _pings = [];
    private readonly List<bool> _told = [];
    private readonly LinkLagDetector _pace;

    public LinkLagDetectorTests() => _pace = new(_pings.Enqueue, _clock, _told.Add);

    [Fact]
    public void Neighbour_with_a_steady_round_trip_is_never_behind()
    {
        for (var i = 0; i < 100; i++)
        {
            _pace.OnSent(PingBytes);
            AnswerAfter(milliseconds: 100);      // a long path without queueing
        }

        Assert.Empty(_told);
    }

    [Fact]
    public void Neighbour_whose_round_trip_grows_sharply_counts_as_lagging_until_it_catches_up()
    {
        _pace.OnSent(PingBytes);
        AnswerAfter(milliseconds: 2);
        _pace.OnSent(PingBytes);
        _clock.Advance(TimeSpan.FromMilliseconds(28));
        Assert.Empty(_told);

        _clock.Advance(TimeSpan.FromMilliseconds(2));
        Assert.Equal([true], _told);

        AnswerAfter(milliseconds: 50);
        Assert.Equal([true, false], _told);
    }

    [Fact]
    public void Neighbour_that_never_answered_is_not_rated_and_not_probed_forever()
    {
        for (var i = 0; i < 1000; i++)
            _pace.OnSent(PingBytes);
        _clock.Advance(TimeSpan.FromMinutes(1));

        Assert.Empty(_told);
        Assert.Equal(64, _pings.Count);
    }

    [Fact]
    public void Missing_answer_delays_publishers_only_briefly()
    {
        _pace.OnSent(PingBytes);
        AnswerAfter(milliseconds: 2);
        _pace.OnSent(PingBytes);

        _clock.Advance(TimeSpan.FromSeconds(1.1));

        Assert.Equal([true, false], _told);
    }

    [Fact]
    public void Closed_link_does_not_delay_publishers()
    {
        _pace.OnSent(PingBytes);
        AnswerAfter(milliseconds: 2);
        _pace.OnSent(PingBytes);
        _clock.Advance(TimeSpan.FromSeconds(0.5));

        _pace.Stop();

        Assert.Equal([true, false], _told);
    }

    [Fact]
    public void Longer_path_is_not_mistaken_for_queueing_forever()
    {
        _pace.OnSent(PingBytes);
        AnswerAfter(milliseconds: 2);
        for (var i = 0; i < 200; i++)
        {
            if (i == 150)
                _told.Clear();
            _pace.OnSent(PingBytes);
            AnswerAfter(milliseconds: 200);
        }

        Assert.Empty(_told);
    }

    private void AnswerAfter(int milliseconds)
    {
        _clock.Advance(TimeSpan.FromMilliseconds(milliseconds));
        _pace.OnPong(new(_pings.Dequeue().Nonce));
    }
}

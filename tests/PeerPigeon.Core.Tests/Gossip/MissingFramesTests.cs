namespace PeerPigeon.Core.Tests;

public sealed class MissingFramesTests
{
    private static readonly GossipRules Rules = new() { Missing = 2, PullTries = 3 };
    private readonly MissingFrames _missing = new(Rules);
    private readonly List<int> _broken = [];

    [Fact]
    public void Frame_that_arrives_in_time_is_not_requested()
    {
        Hear(1, slot: 0, at: 0);

        Assert.Empty(_missing.Due(Given.At(0.19), _broken));
        Assert.False(_missing.Take(Given.Frame(1), Given.At(0.19)).WasPulled);
        Assert.Empty(_missing.Due(Given.At(9), _broken));
    }

    [Fact]
    public void Neighbours_are_asked_in_turn_until_the_frame_is_abandoned_and_the_last_is_reported()
    {
        Hear(1, slot: 7, at: 0);
        Hear(1, slot: 2, at: 0.1);

        Assert.Equal(2, Assert.Single(_missing.Due(Given.At(0.2), _broken)).Slot);
        Assert.Equal(7, Assert.Single(_missing.Due(Given.At(0.6), _broken)).Slot);
        Assert.Equal(2, Assert.Single(_missing.Due(Given.At(1.0), _broken)).Slot);
        Assert.Empty(_missing.Due(Given.At(1.4), _broken));
        Assert.Equal([2], _broken);
        Assert.Equal(0, _missing.Count);
    }

    [Fact]
    public void Old_frame_is_requested_without_a_graft()
    {
        _missing.Heard(Given.Frame(1), 0, hops: null, Given.At(-60), Rules.GraftAfter, Given.Start);
        Hear(2, slot: 0, at: 0);

        Assert.Equal([false, true], _missing.Due(Given.At(1), _broken).OrderBy(pull => pull.Grafts).Select(pull => pull.Grafts));
        Assert.Equal(Given.At(-60), _missing.Take(Given.Frame(1), Given.At(1)).AcceptedAt);
    }

    [Fact]
    public void Announcing_neighbours_and_the_one_nearest_to_the_origin_are_recorded()
    {
        Hear(1, slot: 3, at: 0, hops: 4);
        Hear(1, slot: 5, at: 0, hops: 2);
        Hear(1, slot: 6, at: 0, hops: 3);

        MissedFrame known = _missing.Take(Given.Frame(1), Given.Start);

        Assert.Equal((5, 2), (known.Nearest, known.NearestHops));
        Assert.Equal(3, known.From.Count);
    }

    [Fact]
    public void Frame_announced_only_by_a_closed_link_is_abandoned()
    {
        Hear(1, slot: 3, at: 0);
        Hear(2, slot: 3, at: 0);
        Hear(2, slot: 4, at: 0);

        _missing.Forget(3);

        Assert.Equal((Given.Frame(2), 4), (Assert.Single(_missing.Due(Given.At(1), _broken)).Id, 4));
    }

    [Fact]
    public void Missing_frames_beyond_the_limit_are_counted_and_not_requested()
    {
        Hear(1, slot: 0, at: 0);
        Hear(2, slot: 0, at: 0);
        Hear(3, slot: 0, at: 0);

        Assert.Equal((2, 1L), (_missing.Count, _missing.Overflows));
    }

    private void Hear(int frame, int slot, double at, int? hops = null) =>
        _missing.Heard(Given.Frame(frame), slot, hops, Given.At(at), Rules.GraftAfter, Given.At(at));
}

namespace PeerPigeon.WebRtc.Tests;

public sealed class IceConsentTests
{
    private const long Second = 1_000_000;

    private readonly IceConsent _consent = new(new(), new SplitMix(1).Fill);

    public IceConsentTests()
    {
        _consent.Renew(0);
        _consent.OnReceived(0);
    }

    [Fact]
    public void Silence_counts_only_after_three_unanswered_checks()
    {
        _consent.OnChecked(5 * Second);
        _consent.OnChecked(6 * Second);
        Assert.Equal((Deadline.None, Deadline.None), (_consent.SilentAt, _consent.LostAt));

        _consent.OnChecked(7 * Second);

        Assert.Equal((7_500_000, 14 * Second), (_consent.SilentAt, _consent.LostAt));
    }

    [Fact]
    public void Response_is_overdue_one_second_after_sending_data()
    {
        Assert.Equal(3 * Second, _consent.OnSent(2 * Second));
        Assert.Equal(Deadline.None, _consent.OnSent(2_500_000));
        Assert.Equal(3 * Second, _consent.CheckDue);

        for (int second = 3; second < 6; second++)
            _consent.OnChecked(second * Second);

        Assert.Equal(6_800_000, _consent.LostAt);
    }

    [Fact]
    public void Response_schedules_the_next_check_in_four_to_six_seconds()
    {
        for (int i = 0; i < 100; i++)
        {
            _consent.Renew(Second);
            Assert.InRange(_consent.CheckDue, 5 * Second, 7 * Second);
        }
    }
}

namespace PeerPigeon.WebRtc.Tests.Sctp;

public sealed class ReceiveWindowTests
{
    private readonly ReceiveWindow _window = new(new() { ReceiveWindow = 100_000, MaxMessageBytes = 20_000 });

    [Fact]
    public void Closed_window_sends_an_update_once_two_messages_fit_again()
    {
        _window.Deliver(100_000);
        Assert.Equal(0u, _window.Advertise());

        Assert.False(_window.Release(39_999));
        Assert.True(_window.Release(1));
        Assert.Equal(40_000u, _window.Advertise());
    }

    [Fact]
    public void Window_that_opens_by_less_than_half_sends_no_update()
    {
        _window.Deliver(50_000);
        Assert.Equal(50_000u, _window.Advertise());

        Assert.False(_window.Release(49_999));
        Assert.True(_window.Release(1));
    }

    [Fact]
    public void Only_a_gap_filling_chunk_may_exceed_the_window_by_up_to_one_message()
    {
        _window.Deliver(100_000);

        Assert.False(_window.HasRoom(1, fillsGap: false));
        Assert.True(_window.HasRoom(20_000, fillsGap: true));
        Assert.False(_window.HasRoom(20_001, fillsGap: true));
    }
}

namespace PeerPigeon.Core.Tests;

public sealed class RequestWindowTests
{
    private readonly RequestWindow _window = new(256, TimeSpan.FromSeconds(1));

    [Fact]
    public void Window_grows_by_one_per_answer_until_a_timeout_and_then_by_one_per_round()
    {
        Answer(36);
        Assert.Equal(100, _window.Size);

        _window.Late(Given.Start);
        Assert.Equal(50, _window.Size);
        Answer(51);

        Assert.Equal(51, _window.Size);
    }

    [Fact]
    public void Simultaneous_timeouts_halve_the_window_once_and_not_below_the_minimum()
    {
        _window.Late(Given.Start);
        _window.Late(Given.At(0.9));
        Assert.Equal(32, _window.Size);

        for (var second = 1; second < 10; second++)
            _window.Late(Given.At(second));
        Assert.Equal(RequestWindow.Least, _window.Size);
    }

    [Fact]
    public void Window_never_exceeds_the_maximum()
    {
        Answer(1000);

        Assert.Equal(256, _window.Size);
    }

    private void Answer(int times)
    {
        for (var i = 0; i < times; i++)
            _window.Answered();
    }
}

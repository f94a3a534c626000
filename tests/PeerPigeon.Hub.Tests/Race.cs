namespace PeerPigeon.Hub.Tests;

/// <summary>
/// Repeatedly runs two actions at the same moment on two threads, and checks the outcome after each round.
/// </summary>
/// <remarks>The one begins a little before the other, and by how much changes from round to
/// round, so that every order of their steps comes up.</remarks>
internal sealed class Race
{
    // Steps of a loop that does nothing, each about a nanosecond.
    private const int LongestLead = 400;

    private int _began, _done;
    private volatile Exception? _fault;

    /// <param name="rounds">How often.</param>
    /// <param name="left">What the one thread does; it is told the round, from 0.</param>
    /// <param name="right">What the other does.</param>
    /// <param name="check">Looks at the outcome; neither thread does anything meanwhile.</param>
    public static void Run(int rounds, Action<int> left, Action<int> right, Action<int> check) => new Race().Play(rounds, left, right, check);

    private void Play(int rounds, Action<int> left, Action<int> right, Action<int> check)
    {
        Thread other = new(() =>
        {
            for (var round = 0; round < rounds && _fault is null; round++)
            {
                WaitFor(ref _began, round + 1);
                Lead(round % LongestLead);
                Try(right, round);
                Volatile.Write(ref _done, round + 1);
            }
        });
        other.Start();
        for (var round = 0; round < rounds && _fault is null; round++)
        {
            Volatile.Write(ref _began, round + 1);
            Try(left, round);
            WaitFor(ref _done, round + 1);
            if (_fault is null)
                Try(check, round);
        }

        Volatile.Write(ref _began, int.MaxValue);
        other.Join();
        if (_fault is not null)
            throw new InvalidOperationException("a round of the race went wrong", _fault);
    }

    private void Try(Action<int> act, int round)
    {
        try
        {
            act(round);
        }
        catch (Exception fault)
        {
            _fault = fault;
        }
    }

    private static void WaitFor(ref int number, int least)
    {
        for (SpinWait spin = new(); Volatile.Read(ref number) < least;)
            spin.SpinOnce(sleep1Threshold: -1);
    }

    private static void Lead(int steps)
    {
        for (var step = 0; step < steps; step++)
            Volatile.Read(ref step);
    }
}

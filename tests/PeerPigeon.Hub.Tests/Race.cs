namespace PeerPigeon.Hub.Tests;

/// <summary>Repeatedly runs two actions at the same moment on two threads, and checks the outcome after each round.</summary>
/// <remarks>The offset between the two starts varies from round to round, so that every interleaving occurs.</remarks>
internal sealed class Race
{
    // Iterations of an empty loop, each about a nanosecond.
    private const int LongestLead = 400;

    private int _began, _done;
    private volatile Exception? _fault;

    /// <param name="rounds">The number of rounds.</param>
    /// <param name="left">The action of the first thread, given the zero-based round.</param>
    /// <param name="right">The action of the second thread.</param>
    /// <param name="check">Checks the outcome while both threads are idle.</param>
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

namespace PeerPigeon.Simulation;

/// <summary>Checks that every call of the mesh API completes, whatever faults occur.</summary>
internal sealed class CallsAnswered(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>The longest that a call may take: a message waits up to a minute for a link, and is then retried until it is acknowledged.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(4);

    public override void Sample(DateTimeOffset now)
    {
        int open = World.Unanswered(now - Longest);
        if (open > 0)
            Report("open", $"{open} calls have not completed within {Longest.TotalMinutes} minutes");
    }
}

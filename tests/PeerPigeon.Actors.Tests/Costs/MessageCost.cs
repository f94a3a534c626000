using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What one message costs all peers of a world. A world runs on the test's thread, so parallel tests are not counted.</summary>
/// <param name="Bytes">The allocated bytes, including those of the simulated links.</param>
/// <param name="Turns">The mailbox runs, each of which handles one actor message.</param>
internal sealed record MessageCost(double Bytes, double Turns)
{
    private const int Rounds = 3;

    /// <summary>Returns the lowest costs of several rounds, because the first ones also open sessions and grow buffers.</summary>
    /// <param name="world">The world.</param>
    /// <param name="messages">The number of messages in a round.</param>
    /// <param name="round">Sends them, and drives the world until they have been handled.</param>
    public static MessageCost Measure(TestWorld world, int messages, Action round)
    {
        double bytes = double.MaxValue;
        double turns = double.MaxValue;
        for (var i = 0; i < Rounds; i++)
        {
            long bytesBefore = GC.GetAllocatedBytesForCurrentThread();
            long turnsBefore = world.Runtime.ActorTurns;
            round();
            bytes = Math.Min(bytes, GC.GetAllocatedBytesForCurrentThread() - bytesBefore);
            turns = Math.Min(turns, world.Runtime.ActorTurns - turnsBefore);
        }

        return new(bytes / messages, turns / messages);
    }

    public void AssertAtMost(double bytes, double turns)
    {
        Assert.True(Turns <= turns, $"a message takes {Turns:F3} actor turns, and the limit is {turns}");
#if !DEBUG
        // A debug build allocates an object for every call of an async method.
        Assert.True(Bytes <= bytes, $"a message allocates {Bytes:F0} bytes, and the limit is {bytes}");
#endif
    }
}

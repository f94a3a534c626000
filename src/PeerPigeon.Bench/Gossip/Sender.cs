using System.Diagnostics;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Bench.Gossip;

/// <summary>Has a peer send messages to everybody.</summary>
/// <param name="peer">Who sends.</param>
/// <param name="perSecond">Messages a second; null: as fast as the peer accepts them.</param>
internal sealed class Sender(PeerProcess peer, int? perSecond)
{
    /// <summary>Messages that may be under way to the peer and not yet accepted.</summary>
    public const int UnderWay = 128;

    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>Sends until it is told to stop, and then waits for the last answer.</summary>
    /// <returns>How many messages were sent.</returns>
    public async Task<int> RunAsync(CancellationToken enough)
    {
        using SemaphoreSlim free = new(UnderWay);
        int number = 0;
        for (; !enough.IsCancellationRequested; number++)
        {
            long at = perSecond is { } rate ? await DueAsync(number, rate) : Stopwatch.GetTimestamp();
            await free.WaitAsync(CancellationToken.None);
            _ = SendAsync(new(number, at), free);
        }

        for (int i = 0; i < UnderWay; i++)
            await free.WaitAsync(CancellationToken.None);
        return number;
    }

    // Who is late has kept messages waiting, and their latency counts from when they were due. A timer that woke late is not the peer's fault.
    private async Task<long> DueAsync(int number, int rate)
    {
        long due = _began + (long)(number / (double)rate * Stopwatch.Frequency);
        TimeSpan wait = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due);
        if (wait <= TimeSpan.Zero)
            return due;
        await Task.Delay(wait, CancellationToken.None);
        return Stopwatch.GetTimestamp();
    }

    // A message that is refused is one that nobody hears, and is counted there.
    private async Task SendAsync(NumberedMessage message, SemaphoreSlim free)
    {
        try
        {
            await peer.AskAsync($"\"cmd\":\"send\",\"content\":\"{message.ToContent()}\"");
        }
        catch (IOException)
        {
            // The peer has ended. Whoever waits for the messages finds out.
        }
        finally
        {
            free.Release();
        }
    }
}

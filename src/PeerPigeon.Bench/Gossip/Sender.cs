using System.Diagnostics;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Bench.Gossip;

/// <summary>Makes a peer broadcast numbered messages, at a fixed rate or as fast as possible.</summary>
/// <param name="perSecond">Messages a second; null: as fast as the peer accepts them.</param>
internal sealed class Sender(PeerProcess peer, int? perSecond)
{
    /// <summary>The maximum number of send commands that await a reply.</summary>
    public const int InFlight = 128;

    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>Sends until it is cancelled, and then waits for the outstanding replies.</summary>
    /// <returns>How many messages were sent.</returns>
    public async Task<int> RunAsync(CancellationToken stopSending)
    {
        using SemaphoreSlim free = new(InFlight);
        int number = 0;
        for (; !stopSending.IsCancellationRequested; number++)
        {
            long at = perSecond is { } rate ? await DueAsync(number, rate) : Stopwatch.GetTimestamp();
            await free.WaitAsync(CancellationToken.None);
            _ = SendAsync(new(number, at), free);
        }

        for (int i = 0; i < InFlight; i++)
            await free.WaitAsync(CancellationToken.None);
        return number;
    }

    // If the sender is behind schedule, latency counts from the due time (no coordinated omission). A late timer is not charged to the peer.
    private async Task<long> DueAsync(int number, int rate)
    {
        long due = _began + (long)(number / (double)rate * Stopwatch.Frequency);
        TimeSpan wait = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due);
        if (wait <= TimeSpan.Zero)
            return due;
        await Task.Delay(wait, CancellationToken.None);
        return Stopwatch.GetTimestamp();
    }

    // The reply is ignored: a refused message is never delivered, so it is counted as lost.
    private async Task SendAsync(NumberedMessage message, SemaphoreSlim free)
    {
        try
        {
            await peer.CommandAsync($"\"cmd\":\"send\",\"content\":\"{message.ToContent()}\"");
        }
        catch (IOException)
        {
            // The peer has exited. The benchmark detects that while it waits for the deliveries.
        }
        finally
        {
            free.Release();
        }
    }
}

using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Queues broadcasts for slow neighbours (docs/internals/algorithms.md, "Slow members").
/// A frame counts once against the limit, however many queues hold it.
/// When the backlog is too large or too old, the oldest frame is dropped and the affected neighbours are notified.
/// </summary>
/// <param name="mesh">The limits, and the count of bytes that all networks of the mesh share.</param>
/// <param name="neighbours">Each has its own queue.</param>
/// <param name="log">Logs when broadcasts for a neighbour are dropped.</param>
internal sealed class Backlog(
    MeshContext mesh, NetworkName network, Neighbours neighbours, PublisherBackpressure backpressure, IActorClock clock, ILoggingAdapter log)
{
    private readonly GossipCounters _counts = mesh.Counters.Gossip;

    /// <summary>Sends a broadcast to a neighbour, or queues it if the link is blocked.</summary>
    public void Send(Neighbour neighbour, KeptFrame frame)
    {
        if (!neighbour.Backlog.IsBlocked)
        {
            Push(neighbour, frame);
            return;
        }

        if (neighbour.Backlog.Contains(frame.Id))
            return;
        if (!IsWaiting(frame.Id))
            _counts.AddBacklog(NeighbourBacklog.CostOf(frame.Utf8.Length));
        neighbour.Backlog.Add(frame);
        Trim();
    }

    /// <summary>Removes a queued broadcast that the neighbour has received by another path.</summary>
    public void Cancel(Neighbour neighbour, FrameId id)
    {
        if (!neighbour.Backlog.Contains(id))
            return;
        Remove(neighbour, id);
        backpressure.Release();
    }

    public void OnBlocked(NetworkRouterProtocol.LinkBlocked blocked)
    {
        if (neighbours.Find(blocked.Peer) is not { } neighbour)
            return;
        bool wasBlocked = neighbour.Backlog.IsBlocked;
        neighbour.Backlog.Sample(clock.Now);
        neighbour.Backlog.IsBlocked = true;
        neighbour.Backlog.BytesPerSecond = blocked.BytesPerSecond;
        backpressure.Release();
        Trim();
        if (!wasBlocked)
            return;
        neighbour.BusyAt = clock.Now;      // our requests to it are late too
        SendSkipped(neighbour);
        if (neighbour.Supports(Capabilities.Backlog))
            neighbour.SendControl(new LinkControl.Behind());
    }

    /// <summary>Gives a link its next batch.</summary>
    /// <returns>Whether the link stays blocked.</returns>
    public bool Serve(NetworkRouterProtocol.FetchBacklog fetch)
    {
        if (neighbours.Find(fetch.Peer) is not { } neighbour)
            return false;
        Trim();
        // It stays blocked until a fetch finds nothing, so that a link which only just keeps up is measured throughout.
        bool isBlocked = neighbour.Backlog.Oldest is not null;
        neighbour.Backlog.IsBlocked = isBlocked;
        Push(neighbour, fetch.Bytes);
        if (!isBlocked)
        {
            SendSkipped(neighbour);
            neighbour.Backlog.IsSkipping = false;
        }

        backpressure.Release();
        return isBlocked;
    }

    /// <summary>Hands every queued frame to its link when leaving the network. Each link sends what it can before it closes.</summary>
    public void Flush()
    {
        foreach (Neighbour neighbour in neighbours.All)
        {
            SendSkipped(neighbour);
            Push(neighbour, long.MaxValue);
            neighbour.Backlog.IsBlocked = false;
        }

        backpressure.Release();
    }

    /// <summary>Drops the queue of a closed link. The remote peer detects the loss from the sequence numbers.</summary>
    public void Forget(Neighbour gone)
    {
        while (gone.Backlog.Oldest is { } frame)
        {
            Remove(gone, frame.Id);
            mesh.Counters.Drop(DropReason.LinkFull);
        }
    }

    private static void Push(Neighbour neighbour, KeptFrame frame) =>
        neighbour.Send(new RemotePeerProtocol.SendFrame(frame.Utf8) { IsBroadcast = true });

    private static void SendSkipped(Neighbour neighbour)
    {
        ImmutableArray<BroadcastRange> ranges = neighbour.Backlog.TakeSkipped();
        if (!ranges.IsEmpty && neighbour.Supports(Capabilities.Backlog))
            neighbour.SendControl(new LinkControl.Skipped(ranges));
    }

    private void Push(Neighbour neighbour, long bytes)
    {
        while (bytes > 0 && neighbour.Backlog.Oldest is { } frame)
        {
            Remove(neighbour, frame.Id);
            Push(neighbour, frame);
            bytes -= frame.Utf8.Length;
        }
    }

    private void Remove(Neighbour neighbour, FrameId id)
    {
        if (neighbour.Backlog.Remove(id) is { } frame && !IsWaiting(id))
            _counts.AddBacklog(-NeighbourBacklog.CostOf(frame.Utf8.Length));
    }

    private bool IsWaiting(FrameId id)
    {
        foreach (Neighbour neighbour in neighbours.All)
        {
            if (neighbour.Backlog.Contains(id))
                return true;
        }

        return false;
    }

    private void Trim()
    {
        // Not counted against the limit: publications whose reply is still held back, and the one that is being added.
        long limit = mesh.Settings.Link.BacklogBytes + backpressure.HeldBytes + NeighbourBacklog.CostOf(ProtocolLimits.Default.MaxFrameBytes);
        // A frame older than the deduplication window could be delivered twice.
        MonotonicTime expired = clock.Now - mesh.Settings.Router.SeenWindow;
        while (Slowest() is { Backlog.Oldest: { } oldest } slowest && (_counts.BacklogBytes > limit || oldest.AcceptedAt <= expired))
            Skip(slowest, oldest);
    }

    private Neighbour? Slowest()
    {
        Neighbour? slowest = null;
        foreach (Neighbour neighbour in neighbours.All)
        {
            if (neighbour.Backlog.Oldest?.AcceptedAt < (slowest?.Backlog.Oldest?.AcceptedAt ?? MonotonicTime.MaxValue))
                slowest = neighbour;
        }

        return slowest;
    }

    private void Skip(Neighbour neighbour, KeptFrame frame)
    {
        Remove(neighbour, frame.Id);
        mesh.Counters.Drop(DropReason.LinkFull);
        if (!neighbour.Backlog.IsSkipping)
            MeshLog.NeighbourSkips.To(log, neighbour.Peer, network);
        neighbour.Backlog.IsSkipping = true;
        DataFrameCodec.TryDecode(frame.Utf8, ProtocolLimits.Default, out DataFrame? decoded, out _);
        neighbour.Backlog.AddSkipped(frame.Origin, decoded?.Gossip?.Sequence);
        if (neighbour.Backlog.HasManySkipped)
            SendSkipped(neighbour);
    }
}

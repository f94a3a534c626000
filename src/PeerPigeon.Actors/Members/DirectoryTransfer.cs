using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Sends announcements to one neighbour, slowly enough to stay within its budget for signature checks.</summary>
internal sealed class DirectoryTransfer(IActorRef link, MemberList members, IActorClock clock)
{
    private const int PerSecond = 40, MaxBatchBytes = 48 * 1024;

    private readonly RateLimit _pace = new(PerSecond, burst: 4 * PerSecond);
    private readonly Queue<PeerId> _queue = [];
    private readonly HashSet<PeerIdentity> _queued = [];
    private LinkControl? _end;

    public void Send(LinkControl control) => link.Tell(new RemotePeerProtocol.Say(control));

    /// <summary>Sends announcements at once.</summary>
    public void Send(IEnumerable<HandedAnnouncement> announcements)
    {
        ImmutableArray<HandedAnnouncement>.Builder batch = ImmutableArray.CreateBuilder<HandedAnnouncement>();
        var bytes = 0;
        foreach (HandedAnnouncement handed in announcements)
        {
            if (batch.Count > 0 && (batch.Count >= HandedAnnouncement.MaxCount || bytes + handed.Frame.Utf8.Length > MaxBatchBytes))
            {
                Send(new LinkControl.Announcements(batch.DrainToImmutable()));
                bytes = 0;
            }

            batch.Add(handed);
            bytes += handed.Frame.Utf8.Length;
        }

        if (batch.Count > 0)
            Send(new LinkControl.Announcements(batch.DrainToImmutable()));
    }

    /// <summary>Queues members. Each is sent in the version that is current when its turn comes.</summary>
    /// <param name="end">A frame to send when the queue is empty.</param>
    public void Enqueue(IEnumerable<PeerId> lacked, LinkControl? end = null)
    {
        foreach (PeerId member in lacked.Where(member => _queued.Add(member)))
            _queue.Enqueue(member);
        _end = end ?? _end;
        if (!clock.IsRunning(this))
            SendQueued();
    }

    /// <summary>Discards the queue.</summary>
    public void Stop()
    {
        clock.Cancel(this);
        _queue.Clear();
        _queued.Clear();
        _end = null;
    }

    private void SendQueued()
    {
        MonotonicTime now = clock.Now;
        List<HandedAnnouncement> due = [];
        while (_queue.Count > 0 && _pace.TryTake(now))
        {
            PeerId id = _queue.Dequeue();
            _queued.Remove(id);
            if (members.View.Find(id) is { } member && member.IsSound(now))
                due.Add(MemberExchange.HandOn(member, now));
        }

        Send(due);
        if (_queue.Count > 0)
        {
            clock.Once(this, TimeSpan.FromSeconds(1), SendQueued);
        }
        else if (_end is { } end)
        {
            _end = null;
            Send(end);
        }
    }
}

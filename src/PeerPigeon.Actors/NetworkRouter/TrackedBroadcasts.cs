using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>Broadcasts of ours that collect confirmations of other members, each for its time; then its sender is answered.</summary>
internal sealed class TrackedBroadcasts(GossipRules rules, NetworkName network, IActorClock clock)
{
    private readonly SortedDictionary<FrameId, Tracked> _tracked = [];

    /// <summary>Why no more can be tracked now; null: one can.</summary>
    public PublishFailed? Busy => _tracked.Count < rules.Tracked
        ? null
        : new(MeshErrors.Busy, $"{_tracked.Count} broadcasts (gossip.tracked) collect confirmations already; await some of them first");

    public void Begin(FrameId id, IActorRef asker, TimeSpan time)
    {
        _tracked.Add(id, new(asker, clock.Now));
        clock.Once(("tracking", id), time, () => End(id, isCapped: false));
    }

    /// <summary>A member says that it has one.</summary>
    public void OnConfirmed(GossipFrame frame, SignatureCheck signature)
    {
        if (frame.Message is not { } id || !_tracked.TryGetValue(id, out Tracked? tracked)
            || tracked.Members.Contains(frame.From) || !signature.IsVerified)
        {
            return;
        }

        tracked.Members.Add(frame.From);
        tracked.After.Add(clock.Now - tracked.SentAt);
        if (tracked.Members.Count >= rules.Confirmations)
            End(id, isCapped: true);
    }

    /// <summary>Nobody will confirm any more.</summary>
    public void EndAll()
    {
        foreach (FrameId id in _tracked.Keys.ToArray())
            End(id, isCapped: false);
    }

    private void End(FrameId id, bool isCapped)
    {
        if (!_tracked.Remove(id, out Tracked? tracked))
            return;
        clock.Cancel(("tracking", id));
        tracked.Asker.Tell(new Published(id, network, new([.. tracked.After], isCapped)));
    }

    private sealed record Tracked(IActorRef Asker, DateTimeOffset SentAt)
    {
        public SortedSet<PeerIdentity> Members { get; } = [];

        public ImmutableArray<TimeSpan>.Builder After { get; } = ImmutableArray.CreateBuilder<TimeSpan>();
    }
}

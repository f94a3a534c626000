using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Collects members' confirmations of this peer's tracked broadcasts, and replies to the publisher when the tracking time ends or the limit is
/// reached.
/// </summary>
internal sealed class TrackedBroadcasts(GossipRules rules, NetworkName network, IActorClock clock)
{
    private readonly SortedDictionary<FrameId, Tracked> _tracked = [];

    /// <summary>The failure to return if too many broadcasts are being tracked, otherwise null.</summary>
    public PublishFailed? Busy => _tracked.Count < rules.Tracked
        ? null
        : new(MeshErrors.Busy, $"{_tracked.Count} broadcasts (gossip.tracked) are already collecting confirmations; await some of them first");

    public void Begin(FrameId id, IActorRef replyTo, TimeSpan time)
    {
        _tracked.Add(id, new Tracked(replyTo, clock.Now));
        clock.Once(("tracking", id), time, () => End(id, isCapped: false));
    }

    /// <summary>Records a member's confirmation.</summary>
    public void OnConfirmed(GossipFrame frame, SignatureCheck signature)
    {
        if (frame.Message is not { } id || !_tracked.TryGetValue(id, out Tracked? tracked))
            return;
        if (tracked.Members.Contains(frame.From) || !signature.IsVerified)
            return;

        tracked.Members.Add(frame.From);
        tracked.After.Add(clock.Now - tracked.SentAt);
        if (tracked.Members.Count >= rules.Confirmations)
            End(id, isCapped: true);
    }

    /// <summary>Ends all tracking and replies with the confirmations collected so far.</summary>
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
        tracked.ReplyTo.Tell(new Published(id, network, new SentConfirmations([.. tracked.After], isCapped)));
    }

    private sealed record Tracked(IActorRef ReplyTo, MonotonicTime SentAt)
    {
        public SortedSet<PeerIdentity> Members { get; } = [];

        public ImmutableArray<TimeSpan>.Builder After { get; } = ImmutableArray.CreateBuilder<TimeSpan>();
    }
}

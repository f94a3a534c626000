using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that every member receives every broadcast, or is notified of how many it missed from each origin.</summary>
internal sealed class DeliveredOrReported(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private readonly Dictionary<(PeerId Member, PeerId Origin), long> _reported = [];

    /// <summary>Broadcasts that were reported as missed, over all members.</summary>
    public long Reported => _reported.Values.Sum();

    public override void Missed(SimulatedPeer peer, MessagesMissed missed) =>
        _reported[(peer.Id, missed.Origin)] = _reported.GetValueOrDefault((peer.Id, missed.Origin)) + missed.Count;

    /// <summary>Checks the accounts once all backlogs have drained.</summary>
    /// <returns>How many deliveries did not happen.</returns>
    public long Check(IEnumerable<TrackedBroadcast> sent, IReadOnlyList<SimulatedPeer> members)
    {
        long total = 0;
        foreach (IGrouping<Participant, TrackedBroadcast> ofOrigin in sent.GroupBy(message => message.Sender))
        {
            PeerId origin = ofOrigin.Key.Id;
            foreach (SimulatedPeer member in members.Where(member => member.Id != origin))
            {
                int lost = ofOrigin.Count(message => !message.Reached.Contains(member.Id));
                long reported = _reported.GetValueOrDefault((member.Id, origin));
                if (reported < lost)
                    Report($"{member.Id} {origin}", $"{member.Id} did not receive {lost} broadcasts of {origin}, but was notified of only {reported}");
                total += lost;
            }
        }

        return total;
    }
}

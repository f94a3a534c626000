using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>Checks that, while the backlog has room, a slow member delays neither a publisher nor a fast member that has a fast path to it.</summary>
internal sealed class FastMembersNotDelayed(SimulatedWorld world, Findings findings, MessageLedger ledger) : Checker(world, findings)
{
    /// <summary>The time that a gossip tree may need to route around a slow member.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private readonly Dictionary<TrackedBroadcast, HashSet<Participant>> _awaited = [];
    private readonly List<TimeSpan> _delays = [];

    /// <summary>How long the watched deliveries took.</summary>
    public IReadOnlyList<TimeSpan> Delays => _delays;

    /// <summary>Watches a message that was just sent.</summary>
    /// <param name="fast">The members that are not slow, its sender among them.</param>
    public void Watch(TrackedBroadcast message, IReadOnlyCollection<Participant> fast)
    {
        HashSet<Participant> audience = Connectivity.ReachedFrom(message.Sender, fast);
        audience.RemoveWhere(member => member == message.Sender || message.Reached.Contains(member.Id));
        _awaited.Add(message, audience);
    }

    public override void Delivered(Participant peer, string text, int hops)
    {
        if (ledger.TryFind(text, out TrackedBroadcast message) && _awaited.TryGetValue(message, out HashSet<Participant>? audience)
            && audience.Remove(peer))
            _delays.Add(Now - message.At);
    }

    public override void Sample(DateTimeOffset now)
    {
        foreach ((TrackedBroadcast message, HashSet<Participant> audience) in _awaited.Where(entry => now - entry.Key.At >= Limit).ToArray())
        {
            _awaited.Remove(message);
            string late = string.Create(CultureInfo.InvariantCulture, $"message #{message.Number} after {(now - message.At).TotalSeconds:0.0} s");
            if (message.Answer is { IsCompleted: false })
                Report($"publisher {message.Sender.Id}", $"the publisher {message.Sender.Id} still waits for {late}");
            foreach (Participant member in audience.OrderBy(member => member.Index))
                Report($"member {member.Id}", $"the fast member {member.Id} has not received {late}");
        }
    }
}

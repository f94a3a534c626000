using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no leaf forwards a frame or holds a record for another member. A writer keeps its own records, to renew them.</summary>
internal sealed class LeavesCarryNothing(SimulatedWorld world, Findings findings, IReadOnlyList<FleetMember> leaves) : Checker(world, findings)
{
    public override void Sample(DateTimeOffset now)
    {
        foreach (FleetMember leaf in leaves)
        {
            MeshCounters counters = leaf.Peer.Counters;
            long bytes = leaf.Peer.Mesh.GetStatus().Traffic.Forwarding.Sent;
            if (bytes > 0 || counters.Forwarded > 0)
                Report($"forwards {leaf.Name}", $"{leaf.Name} forwarded {counters.Forwarded} frames, with {bytes} bytes that are not upkeep");
            if (counters.Dht.Held > leaf.RecordsWritten)
                Report($"holds {leaf.Name}", $"{leaf.Name} holds {counters.Dht.Held} records, and has written {leaf.RecordsWritten}");
        }
    }
}

/// <summary>Checks the frame bytes of idle leaves, in both directions. It observes the links, and does not trust the peers' own counts.</summary>
internal sealed class IdleLeavesQuiet(SimulatedWorld world, Findings findings, IReadOnlyList<FleetMember> leaves) : Checker(world, findings)
{
    private const double MaxBytesPerDay = 300_000;

    private Dictionary<Participant, long>? _bytes;
    private DateTimeOffset _since;

    public override void LinkSent(in ObservedFrame observed)
    {
        if (_bytes is null)
            return;
        _bytes[observed.Sender] = _bytes.GetValueOrDefault(observed.Sender) + observed.Payload.Length;
        _bytes[observed.Receiver] = _bytes.GetValueOrDefault(observed.Receiver) + observed.Payload.Length;
    }

    public void Begin()
    {
        _since = Now;
        _bytes = [];
    }

    /// <returns>The bytes per day of the noisiest leaf since <see cref="Begin"/>.</returns>
    public double End()
    {
        FleetMember noisiest = leaves.MaxBy(leaf => _bytes!.GetValueOrDefault(leaf.Peer))!;
        double perDay = Math.Round(_bytes!.GetValueOrDefault(noisiest.Peer) / (Now - _since).TotalDays);
        if (perDay >= MaxBytesPerDay)
            Report("bytes", $"the idle leaf {noisiest.Name} uses {perDay} bytes a day; expected less than {MaxBytesPerDay}");
        _bytes = null;
        return perDay;
    }
}

/// <summary>Calls <c>AskAllAsync</c>, and checks that it either fails or has an outcome for each leaf that was a member throughout.</summary>
internal sealed class AskAllComplete(SimulatedWorld world, Findings findings, IReadOnlyList<FleetMember> leaves) : Checker(world, findings)
{
    /// <summary>The calls that returned a reply from every such leaf.</summary>
    public int Answered { get; private set; }

    /// <summary>The calls that threw.</summary>
    public int Failed { get; private set; }

    public void Ask(FleetMember server) => server.Begin(async process =>
    {
        DateTimeOffset start = Now;
        Dictionary<PeerId, bool> replied = [];
        try
        {
            await foreach (MemberReply<int> reply in process.Mesh.AskAllAsync<int>(FleetMember.All(NodeType.Leaf), FleetMember.Work, 0))
                replied.Add(reply.From, reply.Error is null);
        }
        catch (MeshException)
        {
            Failed++;
            throw;
        }

        if (!process.IsAlive)
            return;
        // A leaf that has only just started need not be known yet.
        FleetMember[] members = [.. leaves.Where(leaf => leaf.Peer.IsUp && start - leaf.StartedAt >= FleetScenario.ServedWithin)];
        if (members.Where(leaf => !replied.ContainsKey(leaf.Peer.Id)).ToArray() is [var first, ..] omitted)
            Report($"{start:O}", $"AskAllAsync of {server.Name} omitted {omitted.Length} of {members.Length} leaves, such as {first.Name}");
        else if (members.All(leaf => replied[leaf.Peer.Id]))
            Answered++;
    });
}

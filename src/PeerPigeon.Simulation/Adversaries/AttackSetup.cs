using System.Buffers.Binary;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The setup of one attack: a network of honest peers, and the adversaries added to it.</summary>
internal sealed class AttackSetup(ScenarioContext scenario, int maxPeers, IReadOnlyList<SimulatedPeer> honest)
{
    private const string NetworkLabel = "town";
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);

    private readonly List<Adversary> _adversaries = [];

    public ScenarioContext Context => scenario;

    public int MaxPeers => maxPeers;

    /// <summary>How many honest peers there are, or will be.</summary>
    public required int Expected { get; init; }

    public IReadOnlyList<SimulatedPeer> Honest => honest;

    public IReadOnlyList<Adversary> Adversaries => _adversaries;

    public IReadOnlyList<PeerId> HonestIds { get; } = [.. honest.Select(peer => peer.Id)];

    /// <summary>The victim of an attack that targets a single peer.</summary>
    public SimulatedPeer Target => honest[honest.Count / 2];

    /// <summary>The given fraction of the number of honest peers, but at least two.</summary>
    public int Share(double share) => Math.Max(2, (int)(share * Expected));

    public void Add(int count, AdversaryPlan plan)
    {
        for (var i = 0; i < count; i++)
            Add(plan, id: null);
    }

    /// <summary>
    /// Adds adversaries whose ids share a prefix with the target's, making them its nearest neighbours by XOR distance. About one key in a million
    /// yields such an id.
    /// </summary>
    public void AddAround(Participant target, int count, AdversaryPlan plan)
    {
        Span<byte> id = stackalloc byte[PeerId.ByteLength];
        for (var i = 1; i <= count; i++)
        {
            target.Id.CopyTo(id);
            BinaryPrimitives.WriteInt32BigEndian(id[4..], BinaryPrimitives.ReadInt32BigEndian(id[4..]) ^ i);
            Add(plan, PeerId.Parse(Convert.ToHexStringLower(id)));
        }
    }

    public void Add(AdversaryPlan plan, PeerId? id) =>
        _adversaries.Add(
            scenario.World.AddAdversary(NetworkName.Parse(ScenarioContext.Name(NetworkLabel)), plan, scenario.RandomDelay(JoinWithin), id));

    public static IReadOnlyList<SimulatedPeer> Populate(ScenarioContext scenario, int count) =>
        scenario.AddPeers(count, NetworkLabel, 2 * JoinWithin);
}

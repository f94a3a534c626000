using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>Keeps the partitions between machines in force. Links know only peer ids, and a machine can get a new id at every start.</summary>
internal sealed class MachinePartitions(InMemoryNetwork links)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<PeerId, TestMachine> _machines = [];
    private readonly List<Partition> _partitions = [];

    /// <summary>Records where a peer runs, before it opens a link.</summary>
    public void Place(PeerId peer, TestMachine machine)
    {
        lock (_gate)
        {
            _machines[peer] = machine;
            _partitions.ForEach(Apply);
        }
    }

    public PeerId[] PeersOf(TestMachine machine)
    {
        lock (_gate)
            return [.. _machines.Where(entry => entry.Value == machine).Select(entry => entry.Key)];
    }

    public bool ReachesHubs(TestMachine machine)
    {
        lock (_gate)
            return !_partitions.Exists(partition => partition.CutsHubs && partition.Side.Contains(machine));
    }

    public IDisposable Add(TestMachine[] side, bool cutsHubs)
    {
        Partition partition = new(this, side, cutsHubs);
        lock (_gate)
        {
            _partitions.Add(partition);
            Apply(partition);
        }

        return partition;
    }

    // The new rule comes first, so that no frame passes in between.
    private void Apply(Partition partition)
    {
        IDisposable? previous = partition.Rule;
        partition.Rule = links.Partition(partition.Side.SelectMany(PeersOf));
        previous?.Dispose();
    }

    private void Remove(Partition partition)
    {
        lock (_gate)
        {
            bool wasInEffect = _partitions.Remove(partition);
            if (wasInEffect)
                partition.Rule!.Dispose();
        }
    }

    private sealed class Partition(MachinePartitions owner, TestMachine[] side, bool cutsHubs) : IDisposable
    {
        public TestMachine[] Side => side;

        public bool CutsHubs => cutsHubs;

        public IDisposable? Rule { get; set; }

        public void Dispose() => owner.Remove(this);
    }
}

using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>A snapshot of what a mesh without a state directory keeps in memory for its former home networks.</summary>
/// <remarks>The entries may be the only copies, so they are never evicted. They take room from the current network instead.</remarks>
internal sealed class FormerNetworks
{
    public const string Remedy = "delete documents here or return to a former network and delete them there, set StatePath, "
        + "or open a mesh for each network with MeshRegistry.OpenAsync";

    private readonly NetworkName? _home;
    private readonly ImmutableSortedDictionary<NetworkName, Usage> _networks;

    private FormerNetworks(NetworkName? home, ImmutableSortedDictionary<NetworkName, Usage> networks)
    {
        _home = home;
        _networks = networks;
        Entries = networks.Values.Sum(usage => usage.Entries);
        Bytes = networks.Values.Sum(usage => usage.Bytes);
        QueueBytes = networks.Values.Sum(usage => usage.QueueBytes);
    }

    public static FormerNetworks None { get; } = new(home: null, ImmutableSortedDictionary<NetworkName, Usage>.Empty);

    /// <inheritdoc cref="Capacity.Entries" />
    public int Entries { get; }

    public long Bytes { get; }

    /// <summary>The size of the durable messages that older members have stored as documents. They have their own limit.</summary>
    public long QueueBytes { get; }

    /// <summary>Names the networks that use the most, for an error message.</summary>
    public string Largest => field ??= string.Join(
        ", ", _networks.OrderByDescending(network => network.Value.Bytes).Take(3).Select(network => $"'{network.Key}'"));

    /// <summary>The snapshot for the next home. Only the network that was left is measured, because the others cannot have changed.</summary>
    public FormerNetworks MoveTo(NetworkName home, IDocumentStorage storage)
    {
        if (storage is not MemoryDocumentStorage memory || home == _home)
            return this;
        ImmutableSortedDictionary<NetworkName, Usage> networks = _networks.Remove(home);
        if (_home is { } left && Measure(left, memory) is { IsEmpty: false } usage)
            networks = networks.Add(left, usage);
        return new(home, networks);
    }

    private static Usage Measure(NetworkName network, MemoryDocumentStorage memory)
    {
        // Named buckets and the outcomes of durable messages are stored under names with this prefix.
        string prefix = Bucket.PrefixOf(network);
        Usage usage = new();
        foreach (StoredEntry stored in memory.ReadAll(name => name == network || name.WireName.StartsWith(prefix, StringComparison.Ordinal)))
            usage.Count(EntryHead.Of(stored.Entry!));
        return usage;
    }

    private sealed class Usage
    {
        public int Entries { get; private set; }

        public long Bytes { get; private set; }

        public long QueueBytes { get; private set; }

        public bool IsEmpty => Bytes == 0 && QueueBytes == 0;

        public void Count(EntryHead head)
        {
            if (head.IsQueued)
            {
                QueueBytes += head.Size;
                return;
            }

            Entries += head.IsDeletion ? 0 : 1;
            Bytes += head.Size;
        }
    }
}

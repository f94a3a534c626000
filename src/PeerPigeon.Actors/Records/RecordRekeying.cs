using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Keeps this peer's records readable for their readers, who erase each encryption key after three weeks.</summary>
/// <param name="membership">Fetches the announcements of readers; may be null.</param>
/// <param name="clock">Selects this peer's current key.</param>
internal sealed class RecordRekeying(MeshContext mesh, NetworkName network, IActorRef? membership, IActorClock clock)
{
    private readonly HiddenRecords? _hidden = mesh.Ports.Networks?.Find(network) is { } cipher ? new(cipher, network) : null;

    /// <summary>Requests the keys of a record's readers, which a leaf or a peer with a partial member list may not receive otherwise.</summary>
    public void FetchKeys(DhtRecord record)
    {
        foreach (PeerId reader in RecordReaders.ReadersOf(ContentOf(record)).Where(reader => !reader.SameBytes(mesh.Self)))
            membership?.Tell(new MembersProtocol.Need(new MemberSelector { Id = reader }));
    }

    /// <summary>Returns an unsigned renewal with its value encrypted for the current keys of its readers, if it has any.</summary>
    public DhtRecord Apply(DhtRecord renewal)
    {
        if (RecordReaders.Rewrap(mesh, ContentOf(renewal), renewal.Key.Label, clock.UtcNow) is not { } content)
            return renewal;
        RawJson value = _hidden?.Seal(renewal.Key.Name, content) ?? content;

        // The value can grow by a few bytes, and a record whose renewal is refused would expire.
        return value.Utf8.Length > mesh.Settings.Dht.ValueBytes
            ? renewal
            : DhtRecord.Create(renewal.Key, value, renewal.Publisher, renewal.Timestamp, renewal.Version, space: renewal.Space);
    }

    // Absent if the record cannot have readers, or cannot be decrypted with the network key.
    private RawJson ContentOf(DhtRecord record) => record.IsTombstone || record.Key.IsFrozen ? default
        : _hidden is null ? record.Value
        : _hidden.TryOpen(record, out RawJson content) ? content
        : default;
}

using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Applies a managed network's policy to the replication of one bucket (docs/internals/decisions/0026-managed-networks.md, "Policy").
/// </summary>
internal sealed class BucketAccess(ManagedNetwork network, Bucket bucket, LateWrites lateWrites)
{
    private readonly HashSet<PeerIdentity> _formerWriters = [];

    /// <summary>Whether an entry was refused, which a new statement or key may make acceptable.</summary>
    public bool HasRefused { get; set; }

    // A member that keeps all buckets knows only the id at first. Only a rule for all buckets matches the wildcard itself.
    private string Name => bucket.Name?.Value ?? BucketName.Wildcard;

    /// <summary>Whether this peer and a member may both read the bucket. Until its name is known, they may ask each other for it.</summary>
    public bool IsSharedWith(PeerId member) => bucket.Name is null ? network.Roster.IsMember(member) : BothRead(member);

    public bool BothRead(PeerId member) =>
        network.Access.Allows(member, Permission.Read, Name) && network.Access.Allows(network.Self, Permission.Read, Name);

    public bool MayWrite(PeerId member) => network.Access.Allows(member, Permission.Write, Name);

    /// <summary>Whether to store an entry that a reader has sent.</summary>
    /// <remarks>An entry that arrives before its key is fetched again when the key arrives.</remarks>
    public bool Accepts(PeerId sender, ProvenEntry entry, bool hasKey)
    {
        if (!hasKey)
        {
            HasRefused = true;
            return false;
        }

        bool isAccepted = MayWrite(sender) || IsWriterEntitled(entry, sender);
        if (!isAccepted)
            HasRefused = network.Access.Deny(sender, Permission.Write, Name) is not null;
        return isAccepted;
    }

    private bool IsWriterEntitled(ProvenEntry entry, PeerId sender)
    {
        PeerId writer = entry.Entry.Writer;
        if (entry.Proof.Level != ProofLevel.Verified)
            return false;
        if (MayWrite(writer))
            return true;
        return writer.SameBytes(sender) ? lateWrites.Accepts(writer, Name) : CouldWrite(writer);
    }

    private bool CouldWrite(PeerId writer)
    {
        if (!_formerWriters.Contains(writer) && network.Read(journal => FormerRights.CouldWrite(journal.Graph, writer, Name, revision: 0)))
            _formerWriters.Add(writer);
        return _formerWriters.Contains(writer);
    }
}

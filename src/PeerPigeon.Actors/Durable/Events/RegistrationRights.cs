using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Applies a managed network's policy to the registry of subscribers. In other networks, every member may change it.</summary>
internal sealed class RegistrationRights(QueueContext context)
{
    /// <summary>The error if this peer may not register or delete a pattern; otherwise null.</summary>
    public MeshException? DenyOwn(string pattern)
    {
        if (context.Managed is not { } managed)
            return null;
        if (managed.Roster.Find(context.Self) is not { } self)
            return managed.Admission.Error ?? new MeshException(MeshErrors.NotConnected, "this peer has not been admitted to the network yet");
        return MayChange(context.Self, pattern) ? null : new(MeshErrors.Forbidden, RosterAccess.Explain(self, Permission.Subscribe, pattern));
    }

    /// <summary>Whether to take an entry that a member has sent.</summary>
    /// <remarks>
    /// A registration that another member passes on outlasts its author's right. Otherwise a replaced replica, or a mistake in the policy, would hide
    /// the subscriber from new publishers.
    /// </remarks>
    public bool Accepts(PeerId sender, Registration entry)
    {
        if (context.Managed is null || MayChange(sender, entry.Topic.Pattern))
            return true;
        if (!IsSigned(entry))
            return false;
        bool isPassedOn = !entry.IsDeleted && !entry.Author.SameBytes(sender);
        return MayChange(entry.Author, entry.Topic.Pattern) || (isPassedOn && CouldSubscribe(entry));
    }

    /// <summary>Whether any member can pass a registration on. One from before the network was managed may have an unknown author.</summary>
    public bool IsTransferable(Registration entry) => context.Managed is null || context.Managed.Access.LastEntryOf(entry.Author) is not null;

    private bool MayChange(PeerId member, string pattern) => context.Managed!.Roster.Find(member)?.AllowsAllOf(Permission.Subscribe, pattern) == true;

    private bool CouldSubscribe(Registration entry) =>
        context.Managed!.Read(journal => FormerRights.CouldSubscribe(journal.Graph, entry.Author, entry.Topic.Pattern));

    private bool IsSigned(Registration entry) => context.Managed!.Access.LastEntryOf(entry.Author) is { } author
        && context.Mesh.Ports.Verifier.Verify(author.Admission.Statement.SubjectKeyText, entry.SignedBytes(context.Network), entry.Signature.Span);
}

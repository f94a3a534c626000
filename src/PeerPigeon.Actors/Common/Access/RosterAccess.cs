using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Applies the current roster and policy, and reports denials. Thread-safe.</summary>
/// <remarks>Simulations override it for a member that ignores the rules.</remarks>
internal class RosterAccess(ManagedNetwork network)
{
    /// <summary>Counts and logs a denial; set once the mesh runs.</summary>
    public Action<string>? Report { get; set; }

    /// <summary>The removal for which this peer closes its links.</summary>
    public virtual RevocationProof? OwnRemoval => network.OwnRemoval;

    /// <summary>Names the rule that a member lacks.</summary>
    public static string Explain(RosterEntry member, Permission permission, string subject)
    {
        string rule = AccessPolicy.NameOf(permission);
        string what = Labels.Escape(subject, Topics.MaxBytes);
        string roles = member.Roles.IsEmpty ? "it has no role" : $"its roles ({string.Join(", ", member.Roles)}) have no \"{rule}\" rule for it";
        return $"member '{member.Name}' may not {rule} '{what}': {roles}"
            + (member.SharesName ? ", and {name} grants nothing while another member has its name" : "")
            + $"; an admin can add \"{rule}\": [\"{what}\"] to the policy";
    }

    /// <summary>Whether a member's endpoint could receive anything. Durable messages need the rule for subscribing, also at a handler.</summary>
    public static bool CanReceive(RosterEntry member, Permission permission, string pattern, ReceiveOptions options)
    {
        bool receivesAsSubscriber = options.AcceptDurable != false || options.AcceptsPublications;
        return member.AllowsSomeOf(permission, pattern) || (receivesAsSubscriber && member.AllowsSomeOf(Permission.Subscribe, pattern));
    }

    /// <summary>Checks without reporting, for choosing among members.</summary>
    public virtual bool Allows(PeerId member, Permission permission, string subject) => network.Roster.Allows(member, permission, subject);

    /// <summary>Returns the error if a member, which may be this peer, lacks a permission, and reports it.</summary>
    public virtual MeshException? Deny(PeerId member, Permission permission, string subject)
    {
        if (member.SameBytes(network.Self) && network.Admission.Error is { } own)
            return own;
        RosterEntry? entry = network.Roster.Find(member);
        return entry?.Allows(permission, subject) == true ? null : Denied(entry is null ? NotAMember(member) : Explain(entry, permission, subject));
    }

    /// <summary>Checks a stored durable message for this peer. Its sender may have been replaced since, or removed and released.</summary>
    public MeshException? DenyStored(PeerId sender, string topic) =>
        network.Roster.Former.Find(sender) is { Messages: StoredMessages.Deliver, Entry: var former }
            ? Deny(former, Permission.Publish, topic) ?? Deny(network.Self, Permission.Subscribe, topic)
            : Deny(sender, Permission.Publish, network.Self, Permission.Subscribe, topic);

    /// <summary>Checks the addressee of a durable message. One that was replaced stands for its successor, which usually has its roles.</summary>
    public MeshException? DenyAddressee(PeerId addressee, string topic) =>
        network.Roster.Former.Find(addressee) is not { IsReplaced: true } former ? Deny(addressee, Permission.Subscribe, topic)
        : Deny(network.Roster.Former.SuccessorOf(former) ?? former.Entry, Permission.Subscribe, topic);

    /// <summary>Checks a peer, which may be this one, that wants to administer a member.</summary>
    public virtual MeshException? DenyNonAdmin(PeerId peer, string target) => network.Admission.Error ?? (network.Roster.IsAdmin(peer) ? null
        : Denied($"member {MemberLabel.Of(peer, NameOf(peer))} may not administer '{target}': it lacks the role 'admin'; run this at an admin"));

    public MeshException? DenyNonMember(PeerId peer) => network.Roster.IsMember(peer) ? null : Denied(NotAMember(peer));

    /// <summary>Checks both ends of a message or request.</summary>
    public MeshException? Deny(PeerId sender, Permission toSend, PeerId receiver, Permission toReceive, string subject) =>
        Deny(sender, toSend, subject) ?? Deny(receiver, toReceive, subject);

    /// <exception cref="MeshException">This peer lacks the permission.</exception>
    public void Require(Permission permission, string subject)
    {
        if (Deny(network.Self, permission, subject) is { } error)
            throw error;
    }

    /// <summary>The error for a subscription or handler that could receive nothing; null if it could, or this peer is no member yet.</summary>
    public virtual MeshException? DenyPattern(Permission permission, string pattern, ReceiveOptions options) =>
        network.Roster.Find(network.Self) is { } self && !CanReceive(self, permission, pattern, options)
            ? Denied(Explain(self, permission, pattern))
            : null;

    /// <returns>This peer's grant.</returns>
    /// <exception cref="MeshException">This peer is no admin.</exception>
    public StatementNode RequireAdmin() => network.Admission.Error is { } error ? throw error : network.Roster.Find(network.Self)?.Grant
        ?? throw Denied($"member '{network.Profile.Name}' may not administer the network: it lacks the role 'admin'; run this at an admin");

    /// <summary>The member that a name or id stands for.</summary>
    /// <exception cref="MeshException">There is none, or more than one.</exception>
    public RosterEntry Resolve(To member) => FindAll(member) is [var only] ? only : throw NotOne(member);

    /// <summary>The error for a name or id that stands for no member, or for several.</summary>
    public MeshException NotOne(To member) => FindAll(member) switch
    {
        [] => new(MeshErrors.UnknownPeer, $"the roster of '{network.Profile.Network}' has no {member}; `pigeon members` lists the members"),
        var several => new(
            MeshErrors.AmbiguousName,
            $"the roster has more than one {member}: {string.Join(", ", several.Take(16).Select(one => one.Id))}; remove one of them by its id"),
    };

    /// <summary>The members that a name or id stands for.</summary>
    public RosterEntry[] FindAll(To member) =>
        member.MemberId is not { } id ? [.. network.Roster.Named(member.MemberName!)] : network.Roster.Find(id) is { } found ? [found] : [];

    public string? NameOf(PeerId member) => network.Roster.Find(member)?.Name;

    /// <summary>The entry of a present or removed member, for the stored messages that outlast it.</summary>
    public RosterEntry? LastEntryOf(PeerId member) => network.Roster.Find(member) ?? network.Roster.Former.Find(member)?.Entry;

    public ImmutableArray<string> RolesOf(PeerId member) => network.Roster.Find(member)?.Roles ?? [];

    /// <summary>Replaces the name that a member claims with its name and roles in the roster. An equal profile is returned as it is.</summary>
    public MemberProfile Prove(PeerId member, MemberProfile profile)
    {
        string? name = NameOf(member);
        ImmutableArray<string> roles = RolesOf(member);
        bool isCorrect = profile.Name == name && profile.Roles.SequenceEqual(roles);
        return isCorrect ? profile : profile with { Name = name, Roles = roles };
    }

    /// <summary>Removes the claim to be a server from the capabilities of a member that the roster does not allow to be one.</summary>
    public ImmutableArray<string> Prove(PeerId member, ImmutableArray<string> capabilities) =>
        network.Roster.MayServe(member) ? capabilities : capabilities.Remove(Capabilities.Server);

    public MeshException Denied(string reason)
    {
        Report?.Invoke(reason);
        return new(MeshErrors.Forbidden, reason);
    }

    private MeshException? Deny(RosterEntry member, Permission permission, string subject) =>
        member.Allows(permission, subject) ? null : Denied(Explain(member, permission, subject));

    private string NotAMember(PeerId peer) =>
        $"peer {peer} {(network.Roster.RemovalOf(peer) is null ? "is not a member of" : "has been removed from")} '{network.Profile.Network}'";
}

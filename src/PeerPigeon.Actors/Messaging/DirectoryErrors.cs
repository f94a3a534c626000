using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The errors of calls for which the <see cref="ServiceDirectory"/> has no suitable member.</summary>
internal sealed class DirectoryErrors(NetworkContext network, ServiceDirectory directory)
{
    public static MeshException Withdrawn(string code, PeerId member, string? name, string topic) => new(
        code,
        $"member {MemberLabel.Of(member, name)} has withdrawn its handler of '{topic}', and may be stopping or restarting",
        "try again later");

    /// <summary>Explains why <see cref="ServiceDirectory.Select"/> found no member, or several where one is needed.</summary>
    public MeshException Explain(To to, string? topic)
    {
        if (to.RequiredRole is { } role && network.Access is null)
            return new(topic is null ? MeshErrors.UnknownPeer : MeshErrors.NoHandler, UnmanagedRoles.Explain(role));
        string[] matching = [.. directory.Members.Where(member => member.IsPresent && member.Matches(to)).Select(member => member.Label)];
        if (matching.Length > 1 && (to.IsSingle || topic is null))
        {
            string remedy = to.IsSingle
                ? "use an id, or give each member its own name"
                : "this call needs exactly one, so choose it with FindMembers, and pass its name or id";
            return new(MeshErrors.AmbiguousName, $"'{network.Name}' has more than one {to}: {string.Join(", ", matching.Take(16))}", remedy);
        }

        topic = ServiceNames.IsBuiltIn(topic) ? null : topic;
        if (topic is not null && directory.AnnouncedHandlersOf(topic).Where(member => member.IsPresent && member.Matches(to))
            .Select(member => network.Access?.Deny(member.Id, Permission.Serve, ServiceNames.SubjectOf(topic))).FirstOrDefault() is { } denied)
            return denied;
        bool isMember = matching.Length > 0 || (to.MemberId is { } id && IsSelfOrListed(id));
        bool selectsOnlyAbsent = !isMember && !to.IsSingle;
        if (topic is not null && selectsOnlyAbsent && directory.Absent.Find(to, topic) is [var first, ..] offline)
        {
            string absence = $"no {to} in '{network.Name}' handles '{topic}' now, and {offline.Length} that may are absent; for example, ";
            return new(MeshErrors.NoHandler, directory.Absent.Explain(first, MeshErrors.NoHandler).Diagnosis.WithPrefix(absence));
        }

        if (topic is not null && (isMember || !to.IsSingle))
        {
            string hint = isMember && to.IsSingle ? "" : ConnectionHint();
            return new(MeshErrors.NoHandler, $"no {to} in '{network.Name}' handles '{topic}'", $"check the topic, or start a handler for it{hint}");
        }

        if (isMember)
            return new(MeshErrors.NoHandler, $"the {to} announces no services", "expose one, or enable remoting there");
        if (LegacyAddressee.Explain(to, network.Links) is { } legacy)
            return legacy;
        if (directory.Absent.Find(to, topic: null) is [var absent] && to.IsSingle)
            return directory.Absent.Explain(absent, MeshErrors.UnknownPeer);
        return new(MeshErrors.UnknownPeer, ExplainUnknown(to));
    }

    /// <summary>Explains why a call cannot wait any longer for the directory.</summary>
    public MeshException ExplainIncomplete(TimeSpan waited) => new(MeshErrors.NotConnected, DiagnoseIncomplete(waited));

    private Diagnosis DiagnoseIncomplete(TimeSpan waited)
    {
        if (directory.Absent.MayWant)
        {
            return new(
                $"this peer reaches no server of '{network.Name}', so it cannot know all members",
                "try again when one is back, or address members by name");
        }

        return directory.IsDisconnected
            ? new($"this peer has no link in '{network.Name}', so it cannot know all members", "try again when the status shows a link")
            : new(
                $"this peer has received only {directory.Facts.Length} of the members of '{network.Name}' after {waited.TotalSeconds:0.#} s",
                "try again, or raise the timeout");
    }

    private Diagnosis ExplainUnknown(To to)
    {
        if (directory.Members.Any(member => member.Matches(to)))
            return new($"the {to} has left '{network.Name}'", "try again when it is back, or enqueue the message");
        return directory.Absent.HasUnknown
            ? new($"this peer reaches no server of '{network.Name}', and knows no {to}", "try again when a server is back")
            : new($"'{network.Name}' has no {to}", $"check the spelling, and that the member is running{ConnectionHint()}");
    }

    // The member may be running and spelt correctly, while this peer cannot know about it.
    private string ConnectionHint()
    {
        if (network.Links.Count == 0)
            return "; this peer has no link there, so also check its connection to the hub, and the network's name and key";
        return directory.IsPending ? "; this peer is still receiving the member list, so a later call may succeed" : "";
    }

    private bool IsSelfOrListed(PeerId id) => id.SameBytes(network.Self) || directory.Facts.Any(fact => fact.Id.SameBytes(id));
}

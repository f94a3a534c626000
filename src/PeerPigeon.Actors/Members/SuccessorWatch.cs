using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Recognises that the other end of a stream has restarted with a new id, and so will never resume the stream.</summary>
/// <remarks>An unlisted member may only be cut off. It counts as replaced when a newcomer has its name.</remarks>
/// <param name="namesakes">The members that had the name when the stream began, including the other end.</param>
internal sealed class SuccessorWatch(PeerId member, string name, PeerIdentity[] namesakes)
{
    public const string Reason = "it has no state directory, and another peer id has taken over its name";

    /// <summary>Selects the possible successors.</summary>
    public MemberSelector Candidates => new() { Name = name };

    /// <returns>Null if the member keeps its id, or has no name by which a successor could be recognised.</returns>
    public static SuccessorWatch? Of(PeerId member, MembersChanged? list)
    {
        MemberFact? listed = list?.Members.FirstOrDefault(other => other.Id.SameBytes(member));
        if (listed is not { IsProven: true, Profile: { Name: { } name, HasState: false } })
            return null;
        return new(member, name, [.. list!.Members.Where(other => HasName(other, name)).Select(other => (PeerIdentity)other.Id)]);
    }

    public bool IsReplacedIn(MembersChanged? list) =>
        list is not null && !list.Members.Any(other => other.Id.SameBytes(member)) && list.Members.Any(IsSuccessor);

    private static bool HasName(MemberFact other, string name) => Labels.NameComparer.Equals(other.Profile?.Name, name);

    private bool IsSuccessor(MemberFact other) => HasName(other, name) && !other.IsSuspected && !namesakes.Contains(other.Id);
}

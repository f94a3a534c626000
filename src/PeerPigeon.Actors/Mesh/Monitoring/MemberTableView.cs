using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Combines the <see cref="MemberTable"/>, the roster and the open links into the table that operators see.</summary>
internal sealed class MemberTableView(MeshContext mesh, MeshView view, IMeshClock clock)
{
    private const string NeverSeen = "this peer has never seen it";
    private const string AwaitsReplacement = "it awaits its replacement";

    /// <summary>All members, including this peer: the offline ones first, then those with problems, and each group by name.</summary>
    public ImmutableArray<MeshMembers.Entry> Read()
    {
        MeshStatus status = view.Status;
        NetworkName home = status.OriginalNetworkName;
        Roster? roster = mesh.ManagedIn(home)?.Roster;
        ImmutableSortedDictionary<PeerIdentity, MemberRecord> records = mesh.Ports.Members.In(home);
        Dictionary<PeerIdentity, string> paths = [];
        foreach (MeshPeer link in view.OnDemandLinks.Concat(view.Peers).Where(link => link.NetworkName == home))
            paths[link.PeerId] = link.Path;
        HashSet<PeerIdentity> clones = [.. mesh.ManagedIn(home)?.Clones.Members ?? []];
        DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(clock.UnixTime);
        IEnumerable<PeerId> others = roster?.Members.Select(member => member.Id) ?? records.Keys.Select(member => member.Id);
        MeshMembers.Entry self = new(mesh.Self)
        {
            Name = status.Name, Roles = roster?.Find(mesh.Self)?.Roles ?? [], Tags = status.Tags, NodeType = status.NodeType,
            Agent = MeshContext.Agent,
            IsOnline = true, LastSeen = time, Path = MeshMembers.Entry.SelfPath, Problems = view.Runtime.Problems?.Read() ?? [],
        };

        // Without these, a fleet in which a shop has no machine would look healthy. Their ids are removed, and so have no roles.
        IEnumerable<MeshMembers.Entry> vacant = (roster?.Former.AwaitingSuccessor ?? [])
            .Where(former => !former.Id.SameBytes(mesh.Self))
            .Select(former => new MeshMembers.Entry(former.Id) { Name = former.Name, OfflineReason = AwaitsReplacement });
        return
        [
            .. others.Where(member => !member.SameBytes(mesh.Self)).Select(Describe).Concat(vacant).Append(self)
                .OrderBy(entry => (entry.IsOnline, entry.Problems.IsEmpty)).ThenBy(entry => entry.Name, StringComparer.Ordinal),
        ];

        MeshMembers.Entry Describe(PeerId id)
        {
            MemberRecord? record = records.GetValueOrDefault(id);
            RosterEntry? member = roster?.Find(id);
            IEnumerable<string> codes = (record?.Profile?.Problems ?? []).Union(clones.Contains(id) ? [MeshStatus.Problem.Cloned] : []);
            return new(id)
            {
                Name = member?.Name ?? record?.Profile?.Name,
                Roles = member?.Roles ?? [],
                Tags = record?.Profile?.Tags ?? MemberProfile.NoTags,
                NodeType = record?.NodeType,
                Agent = record?.Agent,
                IsOnline = record?.IsOnline == true,
                LastSeen = record is null ? null : record.OfflineSince is { } since ? DateTimeOffset.FromUnixTimeMilliseconds(since) : time,
                OfflineReason = record is null ? NeverSeen : record.OfflineReason,
                Path = record?.IsOnline == true ? paths.GetValueOrDefault(id, MeshMembers.Entry.ForwardedPath) : null,
                Problems = [.. codes.Select(ProblemCodes.Describe)],
                IsTemporary = record?.Profile?.IsTemporary == true,
            };
        }
    }
}

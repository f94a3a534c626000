using System.Globalization;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The members that the <see cref="MemberTable"/> or the roster knows, and that are not in the directory now.</summary>
internal sealed class AbsentMembers(NetworkContext network, ServiceDirectory directory, OverlayView view)
{
    // How long a call waits for a link to a member while the servers are down, and how often calls renew that demand.
    private static readonly TimeSpan LinkTime = TimeSpan.FromSeconds(8), DemandInterval = TimeSpan.FromSeconds(30);

    private readonly TwoGenerationDictionary<MemberSelector, (MonotonicTime At, PeerId[] Members)> _demands = new(256);

    /// <summary>Whether this peer has to link with a member in order to reach it.</summary>
    public bool MayWant => view.AwaitsServer && !network.IsFallback;

    /// <summary>Whether members may be running that this peer cannot learn of while its servers are down.</summary>
    public bool HasUnknown => MayWant && Roster is null && !(directory.Expected.Counts?.Active <= directory.Estimate);

    /// <summary>Whether the hub counts members that the member list, or that of a leaf's server, lacks.</summary>
    public bool AreAtHub => directory.Expected.Counts?.Active > directory.Estimate;

    public bool HasRoster => Roster is not null;

    private MeshContext Mesh => network.Context.Mesh;

    private Roster? Roster => Mesh.ManagedIn(network.Name)?.Roster;

    /// <summary>While the servers are down, asks for links with the absent members that match.</summary>
    /// <returns>Whether a call should wait for such a link.</returns>
    public bool Await(MemberSelector selector)
    {
        if (!MayWant || selector.Bucket is not null)
            return false;
        if (!_demands.TryGetValue(selector, out (MonotonicTime At, PeerId[] Members) demand) || network.Now - demand.At >= DemandInterval)
        {
            demand = (network.Now, [.. Mesh.FindWithoutServer(selector, network.Name)]);
            _demands.Set(selector, demand);
            if (demand.Members.Length > 0)
                network.Want(selector);
        }

        return Array.Exists(demand.Members, IsAbsent) && !network.IsDue(demand.At + LinkTime);
    }

    /// <summary>The absent members that match and, if a topic is given, may handle it.</summary>
    /// <remarks>A member that was never seen may have any tag. A leaf that follows only some members includes it only by role.</remarks>
    public PeerId[] Find(To to, string? topic)
    {
        // A member's handlers may have changed since it was seen, so the topic is used only if the call selects all members.
        MemberSelector named = to.ToSelector(topic: null);
        MemberSelector selector = named == MemberSelector.All ? to.ToSelector(topic) : named;
        IEnumerable<PeerId> members = Match(selector);
        if (directory.IsLeaf && !MayWant && !directory.FollowsAll)
            members = members.Where(member => to.IsSingle || selector.Role is not null || RecordOf(member) is not null);
        else if (selector.Tag is not null)
            members = members.Union(Match(selector with { Tag = null }).Where(member => RecordOf(member) is null));
        return [.. members.Where(member => IsAbsent(member) && IsRecognized(member) && MayServe(member))];

        bool IsRecognized(PeerId member) => NameOf(member) is not null || (IsListed(member) && RecordOf(member) is not null);

        bool MayServe(PeerId member) => topic is null || network.Allows(member, Permission.Serve, ServiceNames.SubjectOf(topic));
    }

    public string? NameOf(PeerId member) => Roster?.Find(member)?.Name ?? RecordOf(member)?.Profile?.Name;

    /// <summary>Whether the hub lists an absent member, or cannot rule out that it is running.</summary>
    public bool MayBeRunning(PeerId member)
    {
        if (directory.Expected.Counts is not { } counts)
            return view is { IsHubLost: true, Status.IsLanOnly: false };

        bool mayBeReconnecting = network.Now < directory.Expected.ReconnectingUntil;
        bool mayBeUnlisted = counts.Active > counts.Ids.Length && AreAtHub;
        return IsListed(member) || mayBeReconnecting || mayBeUnlisted;
    }

    public MeshException Explain(PeerId member, string code)
    {
        string label = $"member {MemberLabel.Of(member, NameOf(member))} of '{network.Name}'";
        if (IsListed(member))
            return new(code, $"{label} is connected to the hub, but has no link to this part of the network", "run `pigeon doctor` there");
        string since = RecordOf(member) is { OfflineSince: { } time, OfflineReason: var reason } && Mesh.Settings.NodeType != NodeType.Leaf
            ? string.Create(CultureInfo.InvariantCulture, $" since {DateTimeOffset.FromUnixTimeMilliseconds(time):u}, because {reason}")
            : "";
        return new(code, $"{label} is offline or out of reach{since}", "try again when it is back, or enqueue the message");
    }

    private IEnumerable<PeerId> Match(MemberSelector selector) => Mesh.Ports.Members.Find(selector, network.Name, Roster);

    private bool IsListed(PeerId member) => directory.Expected.Counts is { } counts && counts.Ids.Concat(counts.AwayIds).Any(member.SameBytes);

    private bool IsAbsent(PeerId member) => !member.SameBytes(network.Self) && directory.Find(member) is not { IsPresent: true };

    private MemberRecord? RecordOf(PeerId member) => Mesh.Ports.Members.In(network.Name).GetValueOrDefault(member);
}

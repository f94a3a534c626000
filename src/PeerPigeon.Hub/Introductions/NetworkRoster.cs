using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The ids of one network by role, and the choice of peers to introduce. Leaves are chosen last, and only without a server.</summary>
internal sealed class NetworkRoster
{
    /// <summary>The number of servers that a leaf is introduced to.</summary>
    private const int ServersPerLeaf = 4;

    private readonly SortedIds _nonLeaves = new();
    private readonly SortedIds _native = new();
    private readonly SortedIds _servers = new();
    private readonly SortedIds _leaves = new();
    private readonly IntroductionRules _rules;
    private readonly Random _random;
    private readonly IntroductionPlan _amongNonLeaves;
    private readonly IntroductionPlan _amongLeaves;

    public NetworkRoster(IntroductionRules rules, Random random)
    {
        _rules = rules;
        _random = random;
        _amongNonLeaves = new(_nonLeaves, _native);
        _amongLeaves = new(_leaves, _leaves);
    }

    public bool HasServer => _servers.Count > 0;

    public IEnumerable<PeerId> Leaves => _leaves.All;

    public void Add(PeerId peer, Announcement announcement)
    {
        bool isLeaf = announcement.Role == MemberRole.Leaf;
        Set(_leaves, peer, isLeaf);
        Set(_nonLeaves, peer, !isLeaf);
        Set(_native, peer, !isLeaf && announcement.IsNative);
        Set(_servers, peer, announcement.Role == MemberRole.Server);
    }

    public void Remove(PeerId peer)
    {
        foreach (SortedIds ids in (ReadOnlySpan<SortedIds>)[_leaves, _nonLeaves, _native, _servers])
            ids.Remove(peer);
    }

    /// <summary>Random servers for a leaf.</summary>
    public List<PeerId> ServersFor(PeerId leaf) => IntroductionPlan.RandomOf(_servers, leaf, ServersPerLeaf, _random);

    /// <summary>The peers to introduce to a newcomer in both directions. For a server, they include the other servers.</summary>
    public List<PeerId> Sample(PeerId newcomer, Announcement announcement)
    {
        List<PeerId> chosen = _amongNonLeaves.Sample(newcomer, announcement.IsNative, _rules, _random);
        if (announcement.Role == MemberRole.Server)
            return [.. IntroductionPlan.RandomOf(_servers, newcomer, _rules.Contacts, _random).Union(chosen)];
        int room = _rules.Sample - chosen.Count;
        if (room > 0 && !HasServer && _leaves.Count > 0)
            chosen.AddRange(_amongLeaves.Sample(newcomer, isNative: true, _rules with { Sample = room }, _random).Take(room));
        return chosen;
    }

    /// <inheritdoc cref="IntroductionPlan.TopUp" />
    public List<PeerId> TopUp(PeerId member, Func<PeerId, bool> knows)
    {
        List<PeerId> chosen = _amongNonLeaves.TopUp(member, _rules.TopUp, knows, _random);
        if (!HasServer)
            chosen.AddRange(_amongLeaves.TopUp(member, _rules.TopUp - chosen.Count, knows, _random));
        return chosen;
    }

    private static void Set(SortedIds ids, PeerId peer, bool isIn)
    {
        if (isIn)
            ids.Add(peer);
        else
            ids.Remove(peer);
    }
}

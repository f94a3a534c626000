using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The members of the home network that this peer has seen, online or not. It is thread-safe, and the mesh's actors share it.</summary>
/// <remarks>A leaf sees only its servers and the members that it uses.</remarks>
internal sealed class MemberTable
{
    /// <summary>How long a temporary member is remembered after it has vanished without a goodbye. It covers a restart or a short outage.</summary>
    public static readonly TimeSpan TemporaryGracePeriod = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Action<string>? _save;
    private volatile Snapshot _current = new(Network: "", ImmutableSortedDictionary<PeerIdentity, MemberRecord>.Empty);
    private Snapshot _saved;

    /// <param name="saved">The content of <see cref="MemberTableFile"/>; null if there is none.</param>
    /// <param name="save">Receives each new content, and must not block; null without a state directory.</param>
    public MemberTable(string? saved = null, Action<string>? save = null)
    {
        if (MemberTableFile.Parse(saved) is var (network, records))
            _current = new(network, _current.Records.SetItems(records.Select(record => KeyValuePair.Create((PeerIdentity)record.Id, record))));
        _saved = _current;
        _save = save;
    }

    public bool HasUnsavedChanges => _save is not null && !ReferenceEquals(_saved, _current);

    /// <summary>The records of a network; none unless it is the one that the table was last written for.</summary>
    public ImmutableSortedDictionary<PeerIdentity, MemberRecord> In(NetworkName network) => SnapshotOf(network).Records;

    /// <summary>The members that were servers when they were last seen, and that the roster still allows to be.</summary>
    public IEnumerable<MemberRecord> ServersIn(NetworkName network, Roster? roster) =>
        SnapshotOf(network).Servers.Where(server => roster is null || (roster.IsMember(server.Id) && roster.MayServe(server.Id)));

    /// <summary>Whether the network is known to have a server, which may be down.</summary>
    public bool HasServer(NetworkName network, Roster? roster) =>
        roster?.NamedServers.Any() == true || ServersIn(network, roster).Any();

    /// <summary>The members that match, by their last profile and by the roster. They may be online.</summary>
    public IEnumerable<PeerId> Find(MemberSelector selector, NetworkName network, Roster? roster)
    {
        ImmutableSortedDictionary<PeerIdentity, MemberRecord> records = In(network);
        if (selector.Id is { } id)
            return roster?.IsMember(id.Id) == false ? [] : [id.Id];
        if (roster is null)
            return records.Values.Where(record => selector.Matches(record.Id, record.Profile)).Select(record => record.Id);
        return (selector.Name is { } name ? roster.Named(name) : roster.Members).Where(Matches).Select(member => member.Id).Order();

        // The endpoints of a member that was never seen are unknown, and those of a named one may have changed.
        bool Matches(RosterEntry member)
        {
            MemberProfile? profile = records.GetValueOrDefault(member.Id)?.Profile;
            bool ignoresEndpoints = selector.Name is not null || (profile is null && selector.Subscribes is null);
            return (ignoresEndpoints ? selector with { Handles = null, Subscribes = null } : selector)
                .Matches(member.Id, (profile ?? new(Run: 0, Version: 0)) with { Name = member.Name, Roles = member.Roles });
        }
    }

    /// <summary>Changes the records. Those of another network are dropped.</summary>
    public void Update(NetworkName network, Action<ImmutableSortedDictionary<PeerIdentity, MemberRecord>.Builder> change)
    {
        lock (_gate)
        {
            ImmutableSortedDictionary<PeerIdentity, MemberRecord> before = In(network);
            ImmutableSortedDictionary<PeerIdentity, MemberRecord>.Builder records = before.ToBuilder();
            change(records);
            ImmutableSortedDictionary<PeerIdentity, MemberRecord> after = records.ToImmutable();
            if (!ReferenceEquals(after, before))
                _current = new(network.Value, after);
        }
    }

    /// <param name="now">This peer's wall clock, in Unix milliseconds. The next run takes it as the last contact with the online members.</param>
    public void Save(long now)
    {
        lock (_gate)
        {
            _saved = _current;
            if (_current.Network.Length > 0)
                _save?.Invoke(MemberTableFile.Encode(_current.Network, _current.Records.Values, now));
        }
    }

    private Snapshot SnapshotOf(NetworkName network)
    {
        Snapshot current = _current;
        return current.Network == network.Value ? current : new(network.Value, current.Records.Clear());
    }

    private sealed record Snapshot(string Network, ImmutableSortedDictionary<PeerIdentity, MemberRecord> Records)
    {
        public MemberRecord[] Servers => field ??= [.. Records.Values.Where(record => record.NodeType == NodeType.Server)];
    }
}

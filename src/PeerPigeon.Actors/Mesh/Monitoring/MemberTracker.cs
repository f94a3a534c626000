using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using RecordTable = System.Collections.Immutable.ImmutableSortedDictionary<
    PeerPigeon.Protocol.PeerIdentity, PeerPigeon.Actors.Common.MemberRecord>.Builder;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Keeps the <see cref="MemberTable"/> in step with the member list of the home network, and saves it.</summary>
internal sealed class MemberTracker(MeshContext mesh, OverlayView view, IActorClock clock)
{
    private const string Stopped = "it was stopped", Silent = "it stopped answering", CutOff = "this peer was cut off";
    private const string NoServer = "this peer lost its servers", Lost = "it went out of reach";
    private const string Disconnected = "it has not been seen since this peer restarted or disconnected";

    // Without a roster, nothing else shows that a member is gone for good.
    private const int MaxUnmanaged = 4096;

    private static readonly TimeSpan UnmanagedAge = TimeSpan.FromDays(30), SaveDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TemporaryCheck = TimeSpan.FromMinutes(1);

    // After a crash, the time of the last save stands for the last contact with the members that were online.
    private static readonly TimeSpan SaveInterval = TimeSpan.FromHours(1);

    private MemberTable Table => mesh.Ports.Members;

    private NetworkName Home => view.Status.OriginalNetworkName;

    private long Now => clock.UnixTime;

    public void OnMembers(MembersProtocol.MembersChanged changed) => Update(changed.Network, records =>
    {
        HashSet<PeerIdentity> listed = [];
        bool hasLostServers = mesh.Settings.NodeType != NodeType.Server && Table.HasServer(changed.Network, mesh.Ports.Managed?.Roster)
            && !changed.Members.Any(fact => fact.SeenUntil is null && fact.Capabilities.Contains(Capabilities.Server));
        foreach (MemberFact fact in changed.Members.Where(fact => fact.Profile is not null || fact.Capabilities.Contains(Capabilities.Server)))
        {
            listed.Add(fact.Id);
            MemberRecord? before = records.GetValueOrDefault(fact.Id);
            MemberRecord after = Describe(fact, before, hasLostServers);
            if (after != before)
                records[fact.Id] = before is null ? WithPredecessorsHandlers(after, records) : after;
        }

        foreach (MemberRecord record in records.Values.Where(record => !listed.Contains(record.Id)).ToArray())
        {
            if (record.IsOnline || changed.Stopped.Contains(record.Id))
                records[record.Id] = record with { OfflineSince = Now, OfflineReason = ReasonOf(record.Id, changed) };
        }
    });

    public void OnLeft(NetworkName network) => OnMembers(new MembersProtocol.MembersChanged([], Estimate: 1) { Network = network });

    /// <summary>Removes the records that have become obsolete.</summary>
    public void Review() => Update(Home, static _ => { });

    private static string ReasonOf(PeerId unlisted, MembersProtocol.MembersChanged changed)
    {
        if (changed.Stopped.Contains(unlisted))
            return Stopped;
        return changed.Gone.Contains(unlisted) ? Lost : Disconnected;
    }

    private MemberRecord Describe(MemberFact fact, MemberRecord? before, bool hasLostServers)
    {
        ImmutableArray<string> capabilities = fact.Capabilities;
        MemberRecord record = (before ?? new(fact.Id.ToLowerCase())) with
        {
            Agent = fact.Agent,
            NodeType = capabilities.Contains(Capabilities.Server) ? NodeType.Server
                : capabilities.Contains(Capabilities.Leaf) ? NodeType.Leaf : NodeType.Member,
            Profile = ProfileOf(fact, before?.Profile),
        };
        if (fact.SeenUntil is not { } until)
            return record with { OfflineSince = null, OfflineReason = null };
        return before is { IsOnline: false } ? record : record with
        {
            OfflineSince = clock.ToUtc(until).ToUnixTimeMilliseconds(),
            OfflineReason = view.Status is { Connected: false, ConnectedCount: 0, IsLanOnly: false } ? CutOff
                : record.NodeType == NodeType.Leaf && hasLostServers ? NoServer
                : Silent,
        };
    }

    // A member withdraws its handlers as it stops. It is still expected to have them when it is back.
    private static MemberProfile? ProfileOf(MemberFact fact, MemberProfile? before) => fact.Profile is not { } profile ? before
        : profile.IsSameVersion(before) && profile.Name == before!.Name ? before
        : profile.Handlers.IsEmpty && before is not null ? profile with { Handlers = before.Handlers }
        : profile;

    // A replacement that fails before it adds its handlers must still be missed by a request to all members.
    private static MemberRecord WithPredecessorsHandlers(MemberRecord record, RecordTable records) =>
        record.Profile is { Name: { } name, Handlers.IsEmpty: true } profile
        && records.Values.FirstOrDefault(other => other.Profile?.Name == name) is { Profile: { } former }
            ? record with { Profile = profile with { Handlers = former.Handlers } }
            : record;

    private void Update(NetworkName network, Action<RecordTable> change)
    {
        if (network != Home)
            return;
        Table.Update(network, records =>
        {
            change(records);
            records.RemoveRange([.. FindObsolete(records).Select(record => (PeerIdentity)record.Id)]);
        });
        if (Table.HasUnsavedChanges && !clock.IsRunning(nameof(SaveDelay)))
            clock.Once(nameof(SaveDelay), SaveDelay, Save);
        if (!clock.IsRunning(nameof(TemporaryCheck)) && AwaitsTemporary(Table.In(network).Values))
            clock.Once(nameof(TemporaryCheck), TemporaryCheck, Review);
    }

    private bool AwaitsTemporary(IEnumerable<MemberRecord> records) =>
        mesh.Ports.Managed is null && records.Any(record => record is { IsOnline: false, Profile.IsTemporary: true });

    private IEnumerable<MemberRecord> FindObsolete(RecordTable records)
    {
        if (mesh.Ports.Managed?.Roster is { } roster)
            return records.Values.Where(record => roster.RemovalOf(record.Id) is not null);

        // A peer that starts alone, late or with a wrong date must keep its servers, so ages then count from the latest contact.
        MemberRecord[] offline = [.. records.Values.Where(record => !record.IsOnline).OrderBy(record => record.OfflineSince)];
        long oldest = (records.Count > offline.Length ? Now : offline.LastOrDefault()?.OfflineSince ?? 0) - (long)UnmanagedAge.TotalMilliseconds;

        // A member without a state directory returns with its name, but with a new id.
        HashSet<string?> names = offline is [] ? [] : [.. records.Values.Where(record => record.IsOnline).Select(record => record.Profile?.Name)];

        // Leaves keep waiting for a server while the last one is being replaced.
        MemberRecord? lastServer = records.Values.Where(record => record.NodeType == NodeType.Server)
            .MaxBy(record => record.OfflineSince ?? long.MaxValue);
        IEnumerable<MemberRecord> former = offline.Where(record => record != lastServer && IsGoneForGood(record));
        return offline.Where((record, index) => record.OfflineSince < oldest || index < records.Count - MaxUnmanaged || IsReplaced(record))
            .Concat(former);

        bool IsReplaced(MemberRecord record) => record.Profile?.Name is { } name && names.Contains(name);
    }

    private bool IsGoneForGood(MemberRecord offline)
    {
        if (offline.OfflineReason == Stopped)
            return offline.Profile is { HasState: false } or { IsTemporary: true };
        bool isOverdue = Now - offline.OfflineSince >= MemberTable.TemporaryGracePeriod.TotalMilliseconds;
        return offline.Profile is { IsTemporary: true } && isOverdue;
    }

    private void Save()
    {
        Table.Save(Now);
        if (mesh.Settings.NodeType == NodeType.Server || mesh.Ports.Managed?.Roster.IsAdmin(mesh.Self) == true)
            clock.Once(nameof(SaveInterval), SaveInterval, Save);
    }
}

using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Schedules the comparisons with older members, one at a time.</summary>
/// <remarks>
/// This peer is responsible for its older neighbours, the older members whose custodian it is, and the older readers of the private
/// documents here.
/// It compares with all of them after a change that was not flooded, and periodically with one. While nothing changes, that interval grows to hours.
/// </remarks>
internal sealed class ComparisonScheduler(StorageContext context, DocumentComparison comparison, Custody custody)
{
    private const int MaxSooner = 20;

    private const string Periodic = "compare";

    private static readonly TimeSpan MaxInterval = TimeSpan.FromHours(4);

    private readonly List<PeerId> _due = [];
    private HashSet<PeerId> _members = [];
    private LinkTable _links = LinkTable.Empty;
    private MonotonicTime _changedAt = MonotonicTime.MinValue, _periodicAt = MonotonicTime.MaxValue;

    private StorageMemory Memory => context.Memory;

    private DocumentSettings Settings => context.Mesh.Settings.Documents;

    private IActorClock Clock => context.Clock;

    /// <summary>Chooses the members to synchronize, and compares with new ones and over new links, which may end a partition.</summary>
    public void Review()
    {
        HashSet<PeerId> before = _members;
        // Without the default bucket, this peer would have to download it to find the durable messages in it.
        bool isActive = Memory.HasV030Holder && !(context.Bucket.KeepsOnlyQueues && Memory.Keepers.Values.Any(keeper => keeper.KeepsDefault));
        _members = isActive ? ChooseMembers() : [];
        IEnumerable<PeerId> linked = Memory.Links.ChangesSince(_links).OfType<LinkChange.Opened>().Select(link => link.Entry.Peer);
        foreach (PeerId member in isActive ? _members.Except(before).Union(linked.Where(_members.Contains)) : [])
            ScheduleWith(member);
        _links = Memory.Links;
        comparison.Forget(member => !Memory.Holders.ContainsKey(member));
    }

    /// <summary>Returns to the short interval, because a document has changed and a member may have missed that.</summary>
    public void OnChanged()
    {
        _changedAt = Clock.Now;
        if (_members.Count > 0 && _periodicAt > _changedAt + Settings.CompareEvery)
            SchedulePeriodic(Settings.CompareEvery);
    }

    /// <summary>Compares with all members but the one that a change came from.</summary>
    public void ScheduleAll(PeerId? except = null)
    {
        foreach (PeerId member in _members.Where(member => member != except))
            ScheduleWith(member);
    }

    /// <summary>Compares with one member.</summary>
    public void ScheduleAny()
    {
        if (_members.Count > 0 && _due.Count == 0)
            ScheduleWith(_members.ElementAt(context.Random.Next(_members.Count)));
    }

    public void ScheduleWith(PeerId member)
    {
        if (!_due.Contains(member))
            _due.Add(member);
        Schedule();
    }

    /// <summary>A comparison has ended. The longer nothing has changed, the later the next periodic one is.</summary>
    public void OnEnded()
    {
        SchedulePeriodic(TimeSpan.FromTicks((long)Math.Clamp(
            4.0 * (Clock.Now - _changedAt).Ticks, Settings.CompareEvery.Ticks, Math.Max(MaxInterval.Ticks, Settings.CompareEvery.Ticks))));
        Schedule();
    }

    private HashSet<PeerId> ChooseMembers()
    {
        HashSet<PeerId> privateHolders = [.. custody.OtherHolders];
        IEnumerable<PeerId> older = Memory.Holders.Keys.Where(member => !Memory.Keepers.ContainsKey(member));
        return [.. older.Where(member => Memory.Links.Contains(member) || privateHolders.Contains(member.ToLowerCase()) || IsCustodianOf(member))];
    }

    private bool IsCustodianOf(PeerId member) => context.Transport.Network.WasComplete && custody.IsSelfOrNobodyCustodianOf(member);

    // A server has hundreds of neighbours to pass a change to.
    private void Schedule()
    {
        int sooner = Math.Clamp(context.Bucket.State.CatchUp == CatchUpState.Pending ? 5 : _due.Count, 1, MaxSooner);
        if (_due.Count > 0 && !comparison.IsInProgress && !Clock.IsRunning(this))
            Clock.Once(this, Settings.CompareAfter * (0.5 + context.Random.NextDouble()) / sooner, Begin);
    }

    private void Begin()
    {
        _due.RemoveAll(member => !Memory.Holders.ContainsKey(member) || Memory.Keepers.ContainsKey(member));
        if (_due is not [var member, ..])
            return;
        _due.RemoveAt(0);
        comparison.Begin(member, Memory.Holders[member]);
    }

    private void SchedulePeriodic(TimeSpan delay)
    {
        _periodicAt = Clock.Now + delay;
        Clock.Once(Periodic, delay, () =>
        {
            _periodicAt = MonotonicTime.MaxValue;
            ScheduleAny();
        });
    }
}

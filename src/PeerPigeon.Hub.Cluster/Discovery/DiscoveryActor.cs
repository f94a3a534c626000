using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Discovers the other processes of the hub and forms or joins one cluster with them, as decided by <see cref="ClusterFormation"/>. It keeps running
/// afterwards, to answer processes that start later and to detect a second cluster.
/// </summary>
/// <remarks>
/// Akka.Management's Cluster Bootstrap does the same over unauthenticated HTTP, on a port that reveals the members' addresses. This actor uses
/// Akka.Remote connections, which require a certificate.
/// </remarks>
internal sealed class DiscoveryActor : UntypedActor, IWithTimers
{
    public const string Name = "peerpigeon-hub-search";

    private static readonly TimeSpan LookupInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookupIntervalInCluster = TimeSpan.FromSeconds(15);

    // An address that is missing for a moment is not forgotten.
    private static readonly TimeSpan AddressKept = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly IMembership _membership;
    private readonly IProcessFinder _finder;
    private readonly ClusterFormation _formation;
    private readonly int _quorum;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, MonotonicTime> _found = [];
    private MonotonicTime _lookupAt;
    private MonotonicTime _joinAt;
    private MonotonicTime _warnAt;
    private string? _failure;
    private bool _hasFormed;

    public DiscoveryActor(IMembership membership, IProcessFinder finder, int quorum, TimeSpan settle)
    {
        _membership = membership;
        _finder = finder;
        _quorum = quorum;
        _formation = new(membership.Self, quorum, settle);
    }

    public static Props Props(IMembership membership, IProcessFinder finder, int quorum, TimeSpan settle) =>
        Akka.Actor.Props.Create<DiscoveryActor>(membership, finder, quorum, settle);

    private sealed record Round
    {
        public static readonly Round Instance = new();
    }

    private sealed record Found(ImmutableArray<Address> Processes);

    private sealed record NotFound(string Reason);

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    /// <inheritdoc />
    protected override void PreStart()
    {
        _warnAt = Now + WarningInterval;
        Timers.StartPeriodicTimer(nameof(Round), Round.Instance, TimeSpan.Zero, _formation.StatusInterval);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Round: OnRound(); break;
            case ProcessStatus m: _formation.OnStatus(_membership.AddressOf(Sender), m, Now); break;
            case Found m: OnFound(m.Processes); break;
            case NotFound m: OnNotFound(m.Reason); break;
            default: Unhandled(message); break;
        }
    }

    private void OnRound()
    {
        if (_membership.IsLeaving)
            return;
        ImmutableHashSet<Address> members = _membership.Members;
        if (members.IsEmpty && _hasFormed)
            members = [_membership.Self];      // the cluster state will show this shortly
        if (Now >= _lookupAt)
            Lookup();
        if (members.IsEmpty)
            FormOrJoin();
        else
            CheckForSecondCluster(members);
    }

    private void FormOrJoin()
    {
        SendStatus(_formation.OwnStatus(Now), _found.Keys.Union(_formation.KnownProcesses));
        switch (_formation.DecideOutside(Now))
        {
            case FormationStep.Form:
                HubLog.HubBegun(_log, _formation.Count);
                _hasFormed = true;
                _membership.Form();
                break;
            case FormationStep.Join join when Now >= _joinAt:
                _joinAt = Now + JoinTimeout;      // Akka.NET retries by itself, but only with these seed nodes
                _membership.Join(join.Members);
                break;
            case FormationStep.Wait when Now >= _warnAt:
                _warnAt = Now + WarningInterval;
                HubLog.ProcessesMissing(_log, _formation.Count, _quorum);
                break;
        }
    }

    private void CheckForSecondCluster(ImmutableHashSet<Address> members)
    {
        var own = ProcessStatus.OfHub(members.Except(_membership.Unreachable));
        // A restarted process may still be listed as a member.
        SendStatus(own, _found.Keys.Union(_formation.KnownProcesses).Where(other => !members.Contains(other) || _formation.IsSeeking(other)));
        if (_formation.DecideInside(own, members, Now) is FormationStep.ShutDown)
        {
            Timers.Cancel(nameof(Round));
            HubLog.TwoHubs(_log);
            _membership.ShutDown();
        }
    }

    private void SendStatus(ProcessStatus own, IEnumerable<Address> others)
    {
        foreach (Address other in others.Where(other => !other.Equals(_membership.Self)))
            _membership.At(other).Tell(own, Self);
    }

    private void Lookup()
    {
        _lookupAt = MonotonicTime.MaxValue;      // one at a time
        _finder.FindAsync().PipeTo(
            Self, success: static found => new Found(found), failure: static fault => new NotFound(fault.GetBaseException().Message));
    }

    private void OnFound(ImmutableArray<Address> processes)
    {
        if (_failure is not null)
            HubLog.LookupWorks(_log, _finder.Name);
        _failure = null;
        foreach (Address gone in _found.Where(known => known.Value <= Now).Select(static known => known.Key).ToArray())
            _found.Remove(gone);
        foreach (Address process in processes)
            _found[process] = Now + AddressKept;
        ScheduleLookup();
    }

    private void OnNotFound(string reason)
    {
        if (_failure != reason)
            HubLog.LookupFailed(_log, _finder.Name, reason);
        _failure = reason;
        ScheduleLookup();
    }

    private void ScheduleLookup() => _lookupAt = Now + (_membership.Members.IsEmpty ? LookupInterval : LookupIntervalInCluster);
}

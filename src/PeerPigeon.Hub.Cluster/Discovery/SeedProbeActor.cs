using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Detects a second hub among processes that have a list of members. Akka.Cluster lets the first seed node start a cluster when no other answers
/// in time, and never merges two clusters. This actor keeps probing the listed processes that are not members, and the smaller hub gives way.
/// </summary>
internal sealed class SeedProbeActor : UntypedActor, IWithTimers
{
    // Akka.Remote logs each failed connection attempt, and a listed process may be down for days.
    private static readonly TimeSpan ProbeEvery = TimeSpan.FromSeconds(10);

    private readonly IMembership _membership;
    private readonly ImmutableArray<Address> _seeds;
    private readonly ClusterFormation _formation;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private MonotonicTime _probeAt;

    public SeedProbeActor(IMembership membership, ImmutableArray<Address> seeds, TimeSpan settle)
    {
        _membership = membership;
        _seeds = seeds;
        _formation = new(membership.Self, quorum: 1, settle);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    public static Props Props(IMembership membership, ImmutableArray<Address> seeds, TimeSpan settle) =>
        Akka.Actor.Props.Create<SeedProbeActor>(membership, seeds, settle);

    /// <inheritdoc />
    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Round), Round.Instance, _formation.StatusInterval);

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Round: OnRound(); break;
            case ProcessStatus m: _formation.OnStatus(_membership.AddressOf(Sender), m, Now); break;
            default: Unhandled(message); break;
        }
    }

    private void OnRound()
    {
        ImmutableHashSet<Address> members = _membership.Members;
        if (_membership.IsLeaving || members.IsEmpty)
            return;
        var own = ProcessStatus.OfHub(members.Except(_membership.Unreachable));
        if (_formation.DecideInside(own, members, Now) is FormationStep.ShutDown)
        {
            Timers.Cancel(nameof(Round));
            HubLog.Rejoining(_log, own.Members);
            _membership.ShutDown();
            return;
        }

        IEnumerable<Address> targets = _formation.KnownProcesses;
        if (Now >= _probeAt)
        {
            targets = targets.Union(_seeds);
            _probeAt = Now + ProbeEvery;
        }

        foreach (Address other in targets.Except(members))
            _membership.At(other).Tell(own, Self);
    }

    private sealed record Round
    {
        public static readonly Round Instance = new();
    }
}

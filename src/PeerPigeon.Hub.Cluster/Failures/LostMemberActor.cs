using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Downs a lost member before the split-brain resolver would down a healthy one together with it.</summary>
/// <remarks>
/// Only the member that reported another as unreachable can withdraw the report. If it crashes or is cut off first, the resolver regards both as
/// indirectly connected and downs both. Reports of a downed member no longer count, so downing the lost one first saves the other. This requires a
/// majority, which the resolver would keep too.
/// </remarks>
internal sealed class LostMemberActor(TimeSpan downAfter) : UntypedActor, IWithTimers
{
    public const string Name = "peerpigeon-hub-lost-members";
    public const string Dispatcher = "akka.cluster.heartbeat-dispatcher";

    private const double ShareOfStableAfter = 0.6;

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private Dictionary<UniqueAddress, TimeSpan> _silentSince = [];

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns null if the user has chosen another way to resolve partitions than a majority of all members.</summary>
    /// <param name="system">A member of a cluster.</param>
    /// <param name="downAfter">How long the lost member must be silent; null for a time that ends before the resolver decides.</param>
    public static Props? PropsFor(ActorSystem system, TimeSpan? downAfter)
    {
        Config resolver = system.Settings.Config.GetConfig("akka.cluster.split-brain-resolver");
        if (Akka.Cluster.Cluster.Get(system).Settings.DowningProviderType != typeof(SplitBrainResolverProvider)
            || resolver.GetString("active-strategy") != "keep-majority" || !string.IsNullOrEmpty(resolver.GetString("keep-majority.role")))
            return null;
        TimeSpan wait = downAfter ?? resolver.GetTimeSpan("stable-after") * ShareOfStableAfter;
        return Props.Create<LostMemberActor>(wait).WithDispatcher(Dispatcher);
    }

    // True if a majority is in contact, and includes a member that is reported as unreachable.
    private static bool IsHealthyMemberAtRisk(ClusterEvent.CurrentClusterState state)
    {
        // Joining members count against the majority, because the other side of a partition may already regard them as up.
        Akka.Cluster.Member[] members = [.. state.Members.Where(static member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting))];
        Akka.Cluster.Member[] inContact = [.. members.Where(member => member.Status == MemberStatus.Up && state.SeenBy.Contains(member.Address))];
        return 2 * inContact.Length > members.Length && inContact.Any(state.Unreachable.Contains);
    }

    /// <inheritdoc />
    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Check), Check.Instance, TimeSpan.FromSeconds(1));

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        if (message is Check)
            OnCheck();
        else
            Unhandled(message);
    }

    private void OnCheck()
    {
        ClusterEvent.CurrentClusterState state = _cluster.State;
        TimeSpan now = Context.System.Scheduler.MonotonicClock;
        _silentSince = state.Unreachable
            .Where(member => member.Status != MemberStatus.Down && !_cluster.FailureDetector.IsAvailable(member.Address))
            .ToDictionary(static member => member.UniqueAddress, member => _silentSince.GetValueOrDefault(member.UniqueAddress, now));
        if (_silentSince.Count == 0 || !IsHealthyMemberAtRisk(state))
            return;
        foreach ((UniqueAddress member, TimeSpan since) in _silentSince)
        {
            if (now - since >= downAfter && !state.SeenBy.Contains(member.Address))
                _cluster.Down(member.Address);
        }
    }

    private sealed record Check
    {
        public static readonly Check Instance = new();
    }
}

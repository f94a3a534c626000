using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Discovers the other processes of the hub and forms or joins one cluster with them, as decided by <see cref="HubSearch"/>. It keeps running
/// afterwards, to answer processes that start later and to detect a second cluster.
/// </summary>
/// <remarks>
/// Akka.Management's Cluster Bootstrap does the same over unauthenticated HTTP, on a port that reveals the members' addresses. This actor uses
/// Akka.Remote connections, which require a certificate.
/// </remarks>
internal sealed class SearchActor : UntypedActor, IWithTimers
{
    public const string Name = "peerpigeon-hub-search";

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookEveryInHub = TimeSpan.FromSeconds(15);

    // An address that is missing for a moment is not forgotten.
    private static readonly TimeSpan AddressKept = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan JoinPatience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TellEvery = TimeSpan.FromMinutes(1);

    private readonly IMembership _membership;
    private readonly IProcessFinder _finder;
    private readonly HubSearch _search;
    private readonly int _quorum;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, DateTimeOffset> _found = [];
    private DateTimeOffset _lookAt;
    private DateTimeOffset _joinAt;
    private DateTimeOffset _tellAt;
    private string? _failure;
    private bool _hasBegun;

    public SearchActor(IMembership membership, IProcessFinder finder, int quorum, TimeSpan settle)
    {
        (_membership, _finder, _quorum) = (membership, finder, quorum);
        _search = new(membership.Self, quorum, settle);
    }

    public static Props Props(IMembership membership, IProcessFinder finder, int quorum, TimeSpan settle) =>
        Akka.Actor.Props.Create<SearchActor>(membership, finder, quorum, settle);

    private sealed record Round
    {
        public static readonly Round Instance = new();
    }

    private sealed record Found(ImmutableArray<Address> Processes);

    private sealed record NotFound(string Reason);

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private static DateTimeOffset Now => Context.System.Scheduler.Now;

    /// <inheritdoc />
    protected override void PreStart()
    {
        _tellAt = Now + TellEvery;
        Timers.StartPeriodicTimer(nameof(Round), Round.Instance, TimeSpan.Zero, _search.SpeakEvery);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Round: OnRound(); break;
            case Presence m: _search.Hear(_membership.AddressOf(Sender), m, Now); break;
            case Found m: OnFound(m.Processes); break;
            case NotFound m: OnNotFound(m.Reason); break;
            default: Unhandled(message); break;
        }
    }

    private void OnRound()
    {
        if (_membership.IsEnding)
            return;
        ImmutableHashSet<Address> members = _membership.Members;
        if (members.IsEmpty && _hasBegun)
            members = [_membership.Self];      // the cluster state will show this shortly
        if (Now >= _lookAt)
            Look();
        if (members.IsEmpty)
            Seek();
        else
            Watch(members);
    }

    private void Seek()
    {
        Speak(_search.Speak(Now), _found.Keys.Union(_search.Heard));
        switch (_search.Seek(Now))
        {
            case SearchStep.Begin:
                HubLog.HubBegun(_log, _search.Count);
                _hasBegun = true;
                _membership.Begin();
                break;
            case SearchStep.Join join when Now >= _joinAt:
                _joinAt = Now + JoinPatience;      // Akka.NET retries by itself, but only with these seed nodes
                _membership.Join(join.Members);
                break;
            case SearchStep.Wait when Now >= _tellAt:
                _tellAt = Now + TellEvery;
                HubLog.ProcessesMissing(_log, _search.Count, _quorum);
                break;
        }
    }

    private void Watch(ImmutableHashSet<Address> members)
    {
        var own = Presence.OfHub(members.Except(_membership.Unreachable));
        // A restarted process may still be listed as a member.
        Speak(own, _found.Keys.Union(_search.Heard).Where(other => !members.Contains(other) || _search.IsSeeking(other)));
        if (_search.Watch(own, members, Now) is SearchStep.GiveWay)
        {
            Timers.Cancel(nameof(Round));
            HubLog.TwoHubs(_log);
            _membership.GiveWay();
        }
    }

    private void Speak(Presence own, IEnumerable<Address> others)
    {
        foreach (Address other in others.Where(other => !other.Equals(_membership.Self)))
            _membership.At(other).Tell(own, Self);
    }

    private void Look()
    {
        _lookAt = DateTimeOffset.MaxValue;      // one at a time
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
        LookLater();
    }

    private void OnNotFound(string reason)
    {
        if (_failure != reason)
            HubLog.LookupFailed(_log, _finder.Name, reason);
        _failure = reason;
        LookLater();
    }

    private void LookLater() => _lookAt = Now + (_membership.Members.IsEmpty ? LookEvery : LookEveryInHub);
}

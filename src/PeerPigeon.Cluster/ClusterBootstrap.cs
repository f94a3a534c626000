using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using PeerPigeon.Actors;
using PeerPigeon.Remote;

namespace PeerPigeon.Cluster;

/// <summary>
/// Joins or forms the cluster in the manner of Akka.Management's Cluster Bootstrap, with mesh requests as probes. Akka.Cluster's own first seed node
/// would form a second cluster whenever it restarts and has no link after five seconds.
/// </summary>
internal sealed class ClusterBootstrap(ActorSystem system, MeshTransportSetup remoting, To[] seeds)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(250), MaxDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(5), WarningDelay = TimeSpan.FromSeconds(30);

    // The application's serializer may be unable to carry a number, or differ between nodes.
    private static readonly CallOptions Probe = new() { Serializer = PayloadSerializer.NewtonsoftJson };

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(system);
    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(ClusterBootstrap));
    private readonly IPeerPigeonMesh _mesh = remoting.Mesh;
    private readonly string _topic = $"akka.cluster.{system.Name}";
    private volatile bool _isJoining;
    private int _attempts;
    private long? _mayFormSince;

    private bool IsMember => _cluster.SelfMember.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    private bool IsStopping => _cluster.IsTerminated || remoting.Mesh.View.Ending.HasBegun;

    private NodeState State => IsMember ? NodeState.Member : _isJoining || _cluster.IsTerminated ? NodeState.Unknown : NodeState.Waiting;

    public static void Start(ActorSystem system, MeshTransportSetup remoting, To[] seeds)
    {
        ClusterBootstrap bootstrap = new(system, remoting, seeds);
        bootstrap._mesh.Handle<int, int>(
            bootstrap._topic, (_, _) => Task.FromResult((int)bootstrap.State), new ReceiveOptions { Serializer = Probe.Serializer });
        _ = bootstrap.RunAsync(remoting.Mesh.View.Ending.Ended);
    }

    private async Task RunAsync(CancellationToken ended)
    {
        long started = TimeProvider.System.GetTimestamp();
        string? reported = null;
        try
        {
            for (TimeSpan delay = FirstDelay; !IsMember && !IsStopping; delay = delay * 1.5 < MaxDelay ? delay * 1.5 : MaxDelay)
            {
                string reason = await TryJoinAsync(ended);
                if (IsMember || IsStopping)
                    break;
                if (reason != reported && TimeProvider.System.GetElapsedTime(started) >= WarningDelay)
                    MeshLog.ClusterNotJoined.To(_log, reported = reason);
                await Task.Delay(delay, TimeProvider.System, ended);
            }

            _isJoining = true;      // a node that later leaves the cluster must not deny that there is one
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The host has stopped.
        }
    }

    /// <returns>The explanation, in case this node is still no member afterwards.</returns>
    private async Task<string> TryJoinAsync(CancellationToken ended)
    {
        List<Contact> others;
        try
        {
            others = await ProbeAsync(ended);
        }
        catch (MeshException error)
        {
            _mayFormSince = null;
            return error.Message;
        }

        Contact self = new(_mesh.PeerId, _mesh.GetStatus().Name, NodeState.Waiting);
        Contact[] members = [.. others.Where(other => other.State == NodeState.Member)];
        _isJoining = members.Length > 0;
        string? reason = BootstrapPolicy.ReasonToWait(self, seeds, others);
        _mayFormSince = reason is null ? _mayFormSince ?? TimeProvider.System.GetTimestamp() : null;
        TimeSpan margin = BootstrapPolicy.StableMargin(_mesh.GetMembers().Members.Length, _mesh.GetStatus().Hub.HomeCount);
        if (_mayFormSince is { } since && TimeProvider.System.GetElapsedTime(since) < margin)
            reason = $"it has found no cluster, and forms one if that stays so for {margin.TotalSeconds} s";
        if ((members.Length == 0 && reason is not null) || IsMember || IsStopping)
            return reason ?? "";

        // Each attempt goes through another member, in case one of them does not allow this node.
        _isJoining = true;
        _cluster.Join(members.Length == 0 ? _cluster.SelfAddress : _mesh.AddressOf(members[_attempts++ % members.Length].Id, system.Name));
        for (TimeSpan waited = default; waited < JoinTimeout && !IsMember && !IsStopping; waited += FirstDelay)
            await Task.Delay(FirstDelay, TimeProvider.System, ended);
        return "a cluster is running, but has not admitted this node; check that its nodes allow this member, and that all of them are reachable";
    }

    private async Task<List<Contact>> ProbeAsync(CancellationToken ended)
    {
        List<Contact> others = [];
        // A peer without a link cannot ask, but the hub can confirm that there is no other peer.
        if (_mesh.GetStatus() is { ConnectedCount: 0, LanPeerCount: null or 0, Hub: { Connected: true, HomeCount: <= 1 } })
            return others;
        await foreach (MemberReply<int> reply in _mesh.AskAllAsync<int>(To.All, _topic, 0, Probe, ended))
        {
            if (reply.From.SameBytes(_mesh.PeerId) || !remoting.Access.IsAllowed(reply.From))
                continue;
            others.Add(new(reply.From, reply.FromName, reply.Error is null ? (NodeState)reply.Value : NodeState.Unknown));
        }

        return others;
    }
}

using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <content>Moves to the earliest hub of the list that is up. Hubs do not know each other, so peers meet only if all choose the same one.</content>
internal sealed partial class SignalingActor
{
    // Leaves that start meanwhile wait for a server at the better hub, and an admin waits for the effect of a new list.
    private static readonly TimeSpan FirstUrgentProbe = TimeSpan.FromSeconds(2);

    private int _probes;

    private void OnHubs(ImmutableArray<Uri> hubs)
    {
        _memory.Hubs = hubs;
        if (_wanted.Value is not { } wanted || hubs.IsEmpty)
            return;
        if (_session is not { IsAnnounced: true })
        {
            OnConnect(wanted with { Hub = hubs[0] });
            return;
        }

        _hubs = new(wanted.Hub, hubs.Contains(wanted.Hub) ? hubs : hubs.Add(wanted.Hub));
        _probes = 0;
        ScheduleBetterHubProbe(isUrgent: true);
    }

    private void ScheduleBetterHubProbe(bool isUrgent = false)
    {
        if (_hubs!.Better.IsEmpty)
            return;
        TimeSpan every = _mesh.Settings.Signaling.PreferEvery;
        if ((isUrgent || _mesh.Settings.NodeType == NodeType.Server) && every > FirstUrgentProbe)
            every = Core.Handshakes.Backoff(FirstUrgentProbe, _probes++, every);
        Timers.StartSingleTimer("better", ProbeBetterHubs.Instance, _hubs.ProbeDelay(every) * (0.5 + _random.NextDouble()));
    }

    private void ProbeBetter(int index)
    {
        if (index >= _hubs!.Better.Length)
        {
            ScheduleBetterHubProbe();
            return;
        }

        int attempt = _attempt;
        HubChoice hubs = _hubs;
        _probing?.Dispose();
        _probing = new();
        _mesh.Ports.Signaling.ConnectAsync(_hubs.Better[index], _mesh.Self, _probing.Token).PipeTo(
            Self, useConfigureAwait: true, success: connection => new ProbeResult(attempt, hubs, index, connection),
            failure: error => new ProbeResult(attempt, hubs, index, Connection: null, Innermost(error)));
    }

    private void OnProbed(ProbeResult probe, HubSession session)
    {
        if (probe.Connection is not { } connection)
        {
            _mesh.Monitor?.Tell(new MonitorProtocol.ProbeFailed(probe.Hubs.Better[probe.Index], probe.Failure));
            ProbeBetter(probe.Index + 1);
            return;
        }

        session.CloseWithoutGoodbye();
        EndSession();
        Timers.Cancel("announce");
        _hubs!.Prefer(probe.Index);
        _backoff.Left();
        _wanted.Value = _wanted.Value! with { Hub = _hubs.Current };
        _attempt = _memory.NextConnection();
        OnOpened(new Opened(_attempt, connection));
    }

    /// <summary>The result of a probe; the connection is null if that hub is down.</summary>
    private sealed record ProbeResult(int Attempt, HubChoice Hubs, int Index, ISignalingConnection? Connection, string Failure = "")
        : IDeadLetterSuppression;

    private sealed class ProbeBetterHubs : IDeadLetterSuppression
    {
        public static readonly ProbeBetterHubs Instance = new();
    }
}

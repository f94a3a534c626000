using Akka.Actor;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <content>Moves to the earliest hub of the list that is up. Hubs do not know each other, so peers meet only if all choose the same one.</content>
public sealed partial class SignalingActor
{
    private void ScheduleBetterHubProbe()
    {
        if (!_hubs!.Better.IsEmpty)
            Timers.StartSingleTimer(
                "better", ProbeBetterHubs.Instance, _hubs.ProbeDelay(_mesh.Settings.Signaling.PreferEvery) * (0.5 + _random.NextDouble()));
    }

    private void ProbeBetter(int index)
    {
        if (index >= _hubs!.Better.Length)
        {
            ScheduleBetterHubProbe();
            return;
        }

        int attempt = _attempt;
        _probing?.Dispose();
        _probing = new();
        _mesh.Ports.Signaling.ConnectAsync(_hubs.Better[index], _mesh.Self, _probing.Token).PipeTo(
            Self, useConfigureAwait: true, success: connection => new ProbeResult(attempt, index, connection),
            failure: _ => new ProbeResult(attempt, index, null));
    }

    private void OnProbed(ProbeResult probe, HubSession session)
    {
        if (probe.Connection is not { } connection)
        {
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
        OnOpened(new(_attempt, connection));
    }

    /// <summary>The result of a probe; the connection is null if that hub is down.</summary>
    private sealed record ProbeResult(int Attempt, int Index, ISignalingConnection? Connection);

    private sealed class ProbeBetterHubs
    {
        public static readonly ProbeBetterHubs Instance = new();
    }
}

using Akka.Actor;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <content>Moves to the earliest hub of the list that is up. Hubs do not know each other, so peers meet only if all choose the same one.</content>
public sealed partial class SignalingActor
{
    private void LookForBetterLater()
    {
        if (!_hubs!.Better.IsEmpty)
            Timers.StartSingleTimer(
                "better", LookForBetter.Instance, _hubs.LookAfter(_mesh.Settings.Signaling.PreferEvery) * (0.5 + _random.NextDouble()));
    }

    private void ProbeBetter(int index)
    {
        if (index >= _hubs!.Better.Length)
        {
            LookForBetterLater();
            return;
        }

        int attempt = _attempt;
        _looking?.Dispose();
        _looking = new();
        _mesh.Ports.Signaling.ConnectAsync(_hubs.Better[index], _mesh.Self, _looking.Token).PipeTo(
            Self, useConfigureAwait: true, success: connection => new BetterFound(attempt, index, connection),
            failure: _ => new BetterFound(attempt, index, null));
    }

    private void OnProbed(BetterFound probe, HubSession session)
    {
        if (probe.Connection is not { } connection)
        {
            ProbeBetter(probe.Index + 1);
            return;
        }

        session.Change();
        EndSession();
        Timers.Cancel("announce");
        _hubs!.Prefer(probe.Index);
        _pauses.Left();
        _wanted.Value = _wanted.Value! with { Hub = _hubs.Current };
        _attempt = _memory.NextConnection();
        OnOpened(new(_attempt, connection));
    }

    /// <summary>The result of a probe; the connection is null if that hub is down.</summary>
    private sealed record BetterFound(int Attempt, int Index, ISignalingConnection? Connection);

    private sealed class LookForBetter
    {
        public static readonly LookForBetter Instance = new();
    }
}

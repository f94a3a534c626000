using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that every broadcast is sent or fails with a valid reason, and that a peer switches networks only once it has a link in the new one or the
/// drain time has passed.
/// </summary>
internal sealed class NoLossWhileSwitching(SimulatedWorld world, Findings findings, MessageLedger ledger, FallbackRules rules, TimeSpan outboxAge)
    : Checker(world, findings)
{
    private readonly Dictionary<PeerId, (NetworkName Active, FallbackPhase Phase, DateTimeOffset Since, int Incarnation)> _seen = [];
    private int _checked;

    public override void StatusChanged(SimulatedPeer peer, MeshStatusChanged change)
    {
        MeshStatus status = change.Status;
        FallbackPhase phase = status.Fallback.State;
        if (_seen.TryGetValue(peer.Id, out (NetworkName Active, FallbackPhase Phase, DateTimeOffset Since, int Incarnation) before)
            && before.Incarnation == peer.Incarnation)
        {
            if (before.Active != status.NetworkName && status.IsActive && peer is { IsUp: true, AllowsFallback: true })
                CheckSwitch(
                    peer, before.Active, status.NetworkName, before.Phase is FallbackPhase.Fallback or FallbackPhase.Returning ? before.Since : Now);
            if (before.Phase == phase && before.Active == status.NetworkName)
                return;
            _seen[peer.Id] = (status.NetworkName, phase, before.Phase == phase ? before.Since : Now, peer.Incarnation);
        }
        else
            _seen[peer.Id] = (status.NetworkName, phase, Now, peer.Incarnation);
    }

    /// <inheritdoc />
    public override void Sample(DateTimeOffset now)
    {
        // Every send must complete within the outbox age, so older messages can be checked.
        while (_checked < ledger.All.Count && now - ledger.All[_checked].At > outboxAge + TimeSpan.FromSeconds(10))
        {
            CheckAnswer(ledger.All[_checked], now);
            _checked++;
        }
    }

    private void CheckSwitch(SimulatedPeer peer, NetworkName from, NetworkName to, DateTimeOffset phaseSince)
    {
        // A supervisor that restarts loses its state and starts at home immediately.
        bool isFault = to == peer.Home && Now - peer.FailedAt < TimeSpan.FromSeconds(1);
        if (!peer.HasLink(to) && Now - phaseSince < rules.Drain && !isFault)
            Report(
                $"early {peer.Id} {to}",
                $"{peer.Id} became active in '{to}' {(Now - phaseSince).TotalSeconds:0.0} s into the switch from '{from}', without a link there (drain {rules.Drain.TotalSeconds} s)");
    }

    private void CheckAnswer(TrackedBroadcast sent, DateTimeOffset now)
    {
        if (sent.Sender is not SimulatedPeer || sent.Sender.Incarnation != sent.SenderIncarnation)
            return;
        if (sent.Answer is not { IsCompleted: true } answer)
            Report($"open {sent.Number}", $"message #{sent.Number} of {sent.Sender.Id} has not completed after {(now - sent.At).TotalSeconds:0} s");
        else if (answer.IsCompletedSuccessfully)
        {
            if (sent.SeenIn != answer.Result.NetworkName)
                Report(
                    $"vanished {sent.Number}",
                    $"message #{sent.Number} of {sent.Sender.Id} was sent in '{answer.Result.NetworkName}' and seen in '{sent.SeenIn?.Value ?? "none"}'");
        }
        else if (!MayFail(sent, (answer.Exception?.InnerException as MeshException)?.Code))
            Report($"failed {sent.Number}", $"message #{sent.Number} of {sent.Sender.Id} failed: {answer.Exception?.InnerException?.Message}");
    }

    // A message queued in a network that the peer leaves fails, unless it may be carried over. So does a message held by an actor that threw.
    private static bool MayFail(TrackedBroadcast sent, string? code) =>
        (code == MeshErrors.Internal && sent.Sender is SimulatedPeer { FailedAt: { } fault } && fault >= sent.At)
        || code is MeshErrors.OutboxExpired or MeshErrors.NotConnected || (code == MeshErrors.NetworkChanged && !sent.Carry);
}

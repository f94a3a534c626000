using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Runs the offer/answer handshake with the remote peer. At most one is in progress; a new one supersedes it.</summary>
/// <param name="mesh">Provides the local identity and the link transports.</param>
/// <param name="self">Receives the handshake's events through <see cref="LinkCallbacks"/>.</param>
/// <param name="network">Receives outgoing signals and handshake failures.</param>
/// <param name="log">Logs why a handshake failed.</param>
internal sealed class LinkHandshakes(MeshContext mesh, RemoteEnd remote, IActorRef self, IActorRef network, ILoggingAdapter log)
{
    private int _attempts;
    private Handshake? _current;

    /// <summary>Raised when a handshake ends without a link.</summary>
    public event Action? Stopped;

    /// <summary>The number of the latest command, also if an earlier handshake continues in its place.</summary>
    public int Command { private get; set; }

    public bool IsCurrent(int number) => number == _current?.Number;

    public void Offer(MakeOffer command)
    {
        Command = command.Number;
        if (mesh.LinkAfter(command.FailedKind, command.Capabilities) is not { } transport)
        {
            network.Tell(Failure("no kind of link in common", []));
            return;
        }

        Supersede(command.Capabilities);
        LinkHandshake terms = Terms(command.Component, command.Capabilities) with
        {
            Need = command.Need == LinkNeed.None ? null : command.Need.ToString()
        };
        int number = ++_attempts;
        _current = new(number, transport.Kind, transport.Offer(terms, new LinkCallbacks(self, number)), RemoteOffer: null);
    }

    /// <summary>
    /// Answers an offer. A different offer means that the peer has restarted the handshake, and replaces the old attempt. A duplicate is ignored.
    /// </summary>
    public void Answer(TakeOffer command)
    {
        Command = command.Number;
        if (_current?.RemoteOffer == command.Offer)
            return;
        Supersede(command.Capabilities);
        int number = ++_attempts;
        _current = new(
            number, command.Transport.Kind,
            command.Transport.Answer(Terms(command.Component, command.Capabilities), command.Offer, new LinkCallbacks(self, number)), command.Offer);
    }

    /// <summary>An answer or a candidate arrived through the hub.</summary>
    public void OnSignal(TakeSignal signal)
    {
        // Candidates name their description, so the open link and a handshake that replaces it each ignore those of the other.
        if (signal.Kind == SignalKind.IceCandidate && remote.Link is IRoamingLink link)
        {
            link.OnCandidates(signal.Data);
            _current?.Attempt.OnSignal(signal.Kind, signal.Data);
            return;
        }

        if (_current is null || (signal.Kind == SignalKind.Answer && !_current.IsOffer))
        {
            mesh.Counters.Drop(DropReason.StaleSignal);
            return;
        }

        if (signal.Kind == SignalKind.Answer && LinkRefusal.TryRead(signal.Data, out LinkRefusal? refusal))
        {
            if (refusal.Reason == MeshErrors.KeyMissing && mesh.Ports.Key is null)
                network.Tell(new KeyMissed(remote.Id));
            HandshakeFailed failed = Failure(refusal.Reason, refusal.Try);
            if (refusal.Reason == DirectLinkTransport.UnreachableReason)
            {
                failed = failed with
                {
                    Kind = _current.Kind,
                    Diagnosis = DirectLinkTransport.Diagnose("the other peer cannot call this one, and does not listen"),
                };
            }

            network.Tell(failed);
            Stop();
            return;
        }

        _current.Attempt.OnSignal(signal.Kind, signal.Data);
    }

    public void OnEmitted(LinkCallbacks.Emitted emitted)
    {
        if (emitted.Attempt == _current?.Number || (emitted.Attempt == remote.LinkNumber && remote.Link is IRoamingLink))
            network.Tell(new SignalReady(remote.Id, emitted.Kind, emitted.Data));
    }

    public void OnFailed(LinkCallbacks.Failed failed)
    {
        if (failed.Attempt == _current?.Number)
            Fail(failed.Reason, isUnreachable: true);
    }

    /// <summary>Completes the handshake when its link has opened.</summary>
    /// <returns>Whether this peer made the offer.</returns>
    public bool Complete()
    {
        bool isOutgoing = _current is { IsOffer: true };
        _current = null;
        return isOutgoing;
    }

    /// <summary>Abandons the handshake and notifies the network actor.</summary>
    public void Abandon(string reason) => Fail(reason, isUnreachable: reason == LinkReasons.Timeout);

    /// <summary>Cancels the handshake without notification.</summary>
    public void Stop()
    {
        Stopped?.Invoke();
        _current?.Attempt.Dispose();
        _current = null;
    }

    private void Fail(string reason, bool isUnreachable)
    {
        if (_current is null)
            return;
        HandshakeFailed failed = Failure(reason, []);
        network.Tell(isUnreachable ? Diagnosed(failed) : failed);
        End(reason);
    }

    private HandshakeFailed Failure(string reason, ImmutableArray<PeerId> tryInstead) => new(remote.Id, reason, tryInstead) { Command = Command };

    private HandshakeFailed Diagnosed(HandshakeFailed failed) => failed with
    {
        Kind = _current!.Kind,
        Diagnosis = (_current.Attempt as IDiagnosableAttempt)?.Diagnose() ?? new(failed.Reason, "check the network between the two peers"),
    };

    private void Supersede(ImmutableArray<string> capabilities)
    {
        End("superseded");
        remote.Learn(capabilities);
    }

    private void End(string reason)
    {
        if (_current is null)
            return;
        Stop();
        log.Debug("Handshake with {Peer} in {Network} failed: {Reason}", remote.Id, remote.Network, reason);
    }

    private LinkHandshake Terms(PeerId component, ImmutableArray<string> capabilities)
    {
        NetworkCipher? members = mesh.Ports.Networks?.Find(remote.Network);
        return new(
            mesh.Self, remote.Id, remote.Network, mesh.Ports.Key,
            RequireProof: members is not null || capabilities.Contains(Capabilities.Signatures) || mesh.Ports.PeerKeys.IsProven(remote.Id), component)
        {
            Members = members,
            Traversal = mesh.Ports.Traversal,
        };
    }

    /// <summary>A handshake in progress.</summary>
    /// <param name="Number">The attempt number that tags its callbacks.</param>
    /// <param name="RemoteOffer">The remote offer being answered, or null if this peer made the offer.</param>
    private sealed record Handshake(int Number, string Kind, ILinkAttempt Attempt, RawJson? RemoteOffer)
    {
        public bool IsOffer => RemoteOffer is null;
    }
}

using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Legacy;

/// <summary>
/// Answers the SDP renegotiation offers that a browser sends over the link when it starts or stops media. Without an answer, the browser closes the
/// link after ten seconds.
/// </summary>
/// <param name="mesh">Provides the local id and the counters.</param>
/// <param name="output">Sends the answer.</param>
/// <param name="self">Gets <see cref="Answered"/>, from any thread.</param>
/// <param name="log">Logs why an offer is refused.</param>
internal sealed class MediaRenegotiation(
    MeshContext mesh, RemoteEnd remote, LinkOutput output, IActorRef self, IActorClock clock, ILoggingAdapter log)
{
    /// <summary>Handles a signal that arrived over the link instead of through the hub.</summary>
    public void Take(SignalMessage? signal)
    {
        if (signal is not { Kind: SignalKind.RenegotiationOffer } || remote.Link is not IRenegotiable session)
        {
            mesh.Counters.Drop(DropReason.UnknownType);
            return;
        }

        if (!SessionDescription.TryRead(signal.Data, out SessionDescription? offer, out Rejection rejection))
        {
            Refuse(rejection.Detail);
            return;
        }

        int link = remote.LinkNumber;
        if (session.Renegotiate(offer.Sdp, sdp => self.Tell(new Answered(link, sdp), ActorRefs.NoSender)) is { } fault)
            Refuse(fault);
    }

    /// <summary>Sends the SDP answer that the link has produced.</summary>
    public void OnAnswered(Answered answered)
    {
        if (answered.Link != remote.LinkNumber)
            return;
        var answer = new SessionDescription(SessionDescription.Answer, answered.Sdp);
        output.Send(WrappedSignal.RenegotiationAnswer(answer, mesh.Self, clock.UnixTime), isControl: true);
    }

    private void Refuse(string reason)
    {
        mesh.Counters.Drop(DropReason.MalformedSignal);
        log.Debug("Renegotiation of {Peer} refused: {Reason}", remote.Id, reason);
    }

    /// <summary>The link has produced an SDP answer.</summary>
    /// <param name="Link">The number of the link.</param>
    /// <param name="Sdp">The SDP answer.</param>
    public sealed record Answered(int Link, string Sdp) : IDeadLetterSuppression;
}

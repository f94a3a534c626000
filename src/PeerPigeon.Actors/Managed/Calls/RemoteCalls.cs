using System.Text.Json;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>Pings other members, and sends them an admin's requests.</summary>
internal sealed class RemoteCalls(MessagingCalls messaging, MeshView view)
{
    // A page of messages takes this long on a line of 32 kbit/s that also carries other traffic.
    private static readonly CallOptions Administration = new() { Timeout = TimeSpan.FromSeconds(60) };

    public async Task<MeshMembers.Pong> PingAsync(To member, CancellationToken cancellationToken)
    {
        try
        {
            // The first request may have to open the session.
            Answer first = await messaging.AskBuiltInAsync(member, ServiceNames.Ping, default, new CallOptions(), cancellationToken);
            MonotonicTime start = view.Endpoints.Context!.Now;
            await messaging.AskBuiltInAsync(first.From, ServiceNames.Ping, default, new CallOptions(), cancellationToken);
            string path = first.From.SameBytes(view.Status.PeerId) ? MeshMembers.Entry.SelfPath
                : LinkTo(first.From)?.Path ?? MeshMembers.Entry.ForwardedPath;
            return new(first.From, first.FromName, path, view.Endpoints.Context.Now - start);
        }
        catch (MeshException error) when (FindFailedStep(member, error) is { } step)
        {
            throw new MeshException(MeshErrors.PeerUnreachable, step);
        }
    }

    /// <exception cref="MeshException">This peer is no admin, the member cannot be reached, or the operation has failed there.</exception>
    public async Task<RemoteReply> RunAsync(To member, RemoteRequest request, CancellationToken cancellationToken)
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, RemoteJson.Default.RemoteRequest);
        Answer answer = await messaging.AskBuiltInAsync(member, ServiceNames.Administration, body, Administration, cancellationToken);
        RemoteReply reply;
        try
        {
            reply = JsonSerializer.Deserialize(answer.Body.Span, RemoteJson.Default.RemoteReply) ?? new();
        }
        catch (JsonException error)
        {
            throw new MeshException(MeshErrors.BadContent, $"the answer of the {member} cannot be read: {error.Message}; upgrade this peer");
        }

        return reply.ErrorCode is not { } code ? reply : throw new MeshException(
            Labels.Escape(code, 64), $"at the {member}: {Labels.Escape(reply.Error ?? "", ProtocolLimits.MaxTextLength)}");
    }

    private MeshPeer? LinkTo(PeerId member) => view.Peers.Concat(view.OnDemandLinks).FirstOrDefault(link => link.PeerId.SameBytes(member));

    /// <returns>Null if the error's own message is enough.</returns>
    private string? FindFailedStep(To member, MeshException error)
    {
        MeshStatus status = view.Status;
        PeerId? id = member.MemberId
            ?? view.Runtime.MemberTable?.Read().FirstOrDefault(one => Labels.NameComparer.Equals(one.Name, member.MemberName))?.PeerId;
        if (id is not { } known)
            return null;
        return status is { ConnectedCount: 0, Connected: false, IsLanOnly: false }
                ? $"this peer has neither a hub nor a link, so it cannot look for the {member}; run `pigeon doctor` here"
            : status.UnreachablePeers.FirstOrDefault(peer => peer.PeerId.SameBytes(known)) is { } failed
                ? $"the {member} is connected to the hub, but no link opens: {failed.Cause}; {failed.Remedy}"
            : error.Code is MeshErrors.OutcomeUnknown or MeshErrors.PeerUnreachable
                ? $"the {member} is listed as online, but has not answered within 10 s; it may have lost power or its line, or be overloaded"
            : null;
    }
}

using System.Text.Json;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>Runs an admin's requests at this member: a fixed set of operations, none of which returns a message's content or erases one.</summary>
/// <remarks><see cref="IncomingMessages"/> has checked that the caller is an admin.</remarks>
internal sealed class AdministrationHandler(IPeerPigeonMesh mesh, MeshView view)
    : RequestHandler(view.Endpoints, ServiceNames.Administration, new ReceiveOptions())
{
    /// <summary>The most messages in one reply.</summary>
    public const int PageSize = 200;

    protected override async Task<SessionMessage.Reply> InvokeAsync(Delivery delivery, TimeSpan? timeLeft, CancellationToken cancel)
    {
        RemoteReply reply;
        try
        {
            RemoteRequest request = JsonSerializer.Deserialize(delivery.Payload.Bytes.Span, RemoteJson.Default.RemoteRequest) ?? new("");
            reply = await RunAsync(request, cancel);
            if (DescribeChange(request, reply) is { } change)
                MeshLog.RemoteChange.To(delivery.Context.Log, MemberLabel.Of(delivery.From, view.Managed!.Access.NameOf(delivery.From)), change);
        }
        catch (Exception error) when (error is MeshException or JsonException or ArgumentException or InvalidOperationException)
        {
            reply = new() { ErrorCode = (error as MeshException)?.Code ?? MeshErrors.BadCommand, Error = error.Message };
        }
        catch (OperationCanceledException)
        {
            return new(0, ReplyStatus.Cancelled);
        }

        return new(0, ReplyStatus.Ok, Body: JsonSerializer.SerializeToUtf8Bytes(reply, RemoteJson.Default.RemoteReply));
    }

    private static string? DescribeChange(RemoteRequest request, RemoteReply reply) => request.Operation switch
    {
        RemoteRequest.Cancel => $"asked to cancel durable message {request.MessageId}, which is now {reply.State}",
        RemoteRequest.Retry => $"retried durable message {request.MessageId}",
        RemoteRequest.RetryAll => $"retried {reply.Count} failed durable messages",
        RemoteRequest.ClearLosses => $"cleared {reply.Losses?.Count} reports of lost data",
        _ => null,
    };

    // A change is not cancelled with its request, so that it never happens without its log entry.
    private async Task<RemoteReply> RunAsync(RemoteRequest request, CancellationToken cancel)
    {
        IMeshQueue queue = mesh.Queue;
        string id = request.MessageId ?? "";
        QueueQuery query = request.Query ?? new();
        switch (request.Operation)
        {
            case RemoteRequest.Status: return new() { Status = DescribeStatus() };
            case RemoteRequest.Usage: return new() { Usage = await queue.GetUsageAsync(cancel) };
            case RemoteRequest.List:
                return new() { Messages = await queue.ListAsync(query with { Limit = Math.Min(query.Limit, PageSize) }, cancel) };
            case RemoteRequest.Get: return new() { Messages = [await queue.GetAsync(id, cancel)] };
            case RemoteRequest.Cancel when view.Overlay.AwaitsServer:
                throw new MeshException(
                    MeshErrors.NotConnected,
                    "it reaches no server, so it may not know of an admin's removal, and a cancellation is final; try again when a server is back");
            case RemoteRequest.Cancel: return new() { State = await queue.CancelAsync(id, CancellationToken.None) };
            case RemoteRequest.RetryAll:
                return new() { Count = await queue.RetryAllAsync(request.Failed, request.ExpiresIn, CancellationToken.None) };
            case RemoteRequest.ClearLosses: return new() { Losses = await mesh.ClearStorageLossesAsync(CancellationToken.None) };
            case RemoteRequest.Retry:
                await queue.RetryAsync(id, CancellationToken.None);
                return new();
            default:
                throw new MeshException(MeshErrors.BadCommand, $"it does not know the operation {Labels.Quote(request.Operation)}; upgrade it");
        }
    }

    private MeshRoster.MemberStatus DescribeStatus()
    {
        MeshStatus status = mesh.GetStatus();
        IReadOnlyList<MeshMembers.Entry> table = mesh.GetMemberTable();
        QueueUsage? usage = view.Queue.Snapshot.Usage?.Read();
        return new(status.PeerId, status.Name!)
        {
            Agent = MeshContext.Agent,
            NodeType = status.NodeType,
            Time = table.First(member => member.Path == MeshMembers.Entry.SelfPath).LastSeen!.Value,
            Hub = status.Connected ? status.SignalingUrl : null,
            Links = mesh.GetPeers().Where(link => link.NetworkName == status.OriginalNetworkName)
                .ToDictionary(
                    link => MemberLabel.Of(link.PeerId, view.Managed!.Access.NameOf(link.PeerId)), link => link.Path, StringComparer.Ordinal),
            RosterRevision = view.Managed!.Roster.Revision,
            WaitingMessages = usage?.Outgoing.Sum(depth => depth.Waiting) ?? 0,
            IsQueueLoaded = usage is not null,
            Problems = view.Runtime.Problems?.Read() ?? [],
        };
    }
}

using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Answers a leaf that has a durable message for an offline member which it has never seen, with that member's public key.</summary>
internal sealed class AddressHandler(MeshCalls calls, MeshView view) : RequestHandler(view.Endpoints, ServiceNames.Address, new ReceiveOptions())
{
    private const int MaxQueryBytes = 4 * Labels.MaxNameLength;

    protected override async Task<SessionMessage.Reply> InvokeAsync(Delivery delivery, TimeSpan? timeLeft, CancellationToken cancel)
    {
        if (delivery.Payload.Bytes.Length > MaxQueryBytes)
            return new(0, ReplyStatus.BadContent);
        try
        {
            DurableProtocol.GetMemberKey query = new(Encoding.UTF8.GetString(delivery.Payload.Bytes.Span));
            string key = await calls.AskAsync<string>(new MeshProtocol.UseQueues(query) { Network = delivery.Network }, cancel);
            return new(0, ReplyStatus.Ok, Body: Encoding.UTF8.GetBytes(key));
        }
        catch (Exception error) when (error is MeshException or OperationCanceledException)
        {
            return new(0, ReplyStatus.NoHandler);
        }
    }
}

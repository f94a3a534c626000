using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Feed;

/// <summary>Runs the dashboard user's commands on a mesh. State changes run one at a time, also those of several viewers.</summary>
internal sealed class MeshControl(IPeerPigeonMesh mesh, TimeProvider time) : IDisposable
{
    /// <summary>How long members have to confirm a broadcast.</summary>
    public static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _changes = new(1, 1);

    /// <summary>Leaves the network, changes the home network, and reconnects if the mesh was connected.</summary>
    public Task SwitchAsync(NetworkName wanted) => ChangeAsync(async () =>
    {
        MeshStatus before = mesh.GetStatus();
        if (before.IsActive)
            await mesh.DisconnectAsync();
        try
        {
            await mesh.SettleAsync(() => mesh.SetNetworkName(wanted.Value), status => status.OriginalNetworkName.Value == wanted.Value, time);
        }
        finally
        {
            if (before.IsActive)
                await mesh.ConnectAsync(before.SignalingUrl);
        }
    });

    public Task ConnectAsync() => ChangeAsync(() => mesh.ConnectAsync());

    public Task DisconnectAsync() => ChangeAsync(() => mesh.DisconnectAsync());

    public Task AllowFallbackAsync(bool allow) => ChangeAsync(() => mesh.ChooseFallbackAsync(allow, time));

    /// <summary>Sends a chat message, and updates its delivery state in the feed.</summary>
    /// <param name="feed">The feed that shows the message.</param>
    /// <param name="to">The recipient; null for a broadcast.</param>
    /// <param name="network">The network that the user means. The message is not sent in another.</param>
    /// <exception cref="MeshException">It was not delivered.</exception>
    public async Task SendAsync(MeshFeed feed, string text, PeerId? to, NetworkName network)
    {
        SendOptions options = new() { Network = network };
        ChatLine line = new(feed.NextNumber(), time.GetUtcNow(), mesh.PeerId, to, text, network)
        {
            IsOwn = true, Delivery = ChatDelivery.Sending, Note = "sending"
        };
        feed.Put(line);
        try
        {
            if (to is { } target)
            {
                SentDirectMessage sent = await mesh.SendDirectMessageAsync(target, JValue.CreateString(text), options);
                line = line with
                {
                    Delivery = sent.Acknowledged ? ChatDelivery.Acknowledged : ChatDelivery.Sent,
                    Note = sent.Acknowledged ? "acknowledged" : "sent; a legacy peer cannot acknowledge",
                };
            }
            else
            {
                SentMessage sent = await mesh.SendMessageAsync(text, options with { Track = ConfirmationTimeout });
                int members = sent.Confirmations?.Members ?? 0;
                line = line with
                {
                    Delivery = members > 0 ? ChatDelivery.Confirmed : ChatDelivery.Sent,
                    Note = members > 0 ? $"confirmed by {members}{(sent.Confirmations!.IsCapped ? " or more" : "")}" : "sent; not confirmed yet",
                };
            }
        }
        catch (MeshException refused)
        {
            line = line with { Delivery = ChatDelivery.Failed, Note = $"not delivered: {refused.Message}" };
            throw;
        }
        finally
        {
            feed.Put(line);
        }
    }

    public void Dispose() => _changes.Dispose();

    private async Task ChangeAsync(Func<Task> change)
    {
        await _changes.WaitAsync();
        try
        {
            await change();
        }
        finally
        {
            _changes.Release();
        }
    }
}

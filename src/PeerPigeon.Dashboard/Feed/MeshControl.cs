using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Feed;

/// <summary>Runs the dashboard user's commands on a mesh. State changes run one at a time, and return an error message if they fail.</summary>
internal sealed class MeshControl(IPeerPigeonMesh mesh, TimeProvider time) : IDisposable
{
    /// <summary>How long members have to confirm a broadcast.</summary>
    public static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _changes = new(1, 1);

    /// <summary>Leaves the network, changes the home network, and reconnects if the mesh was connected.</summary>
    /// <returns>Null on success, otherwise the error message.</returns>
    public Task<string?> SwitchAsync(string name) => ChangeAsync(async () =>
    {
        if (!NetworkName.TryParse(name, out NetworkName wanted, out string? error))
            throw new MeshException(MeshErrors.BadNetworkName, error);
        MeshStatus before = mesh.GetStatus();
        if (before.IsActive)
            await mesh.DisconnectAsync();
        try
        {
            await mesh.SettleAsync(() => mesh.SetNetworkName(name), status => status.OriginalNetworkName.Value == wanted.Value, time);
        }
        finally
        {
            if (before.IsActive)
                await mesh.ConnectAsync(before.SignalingUrl);
        }
    });

    public Task<string?> ConnectAsync() => ChangeAsync(() => mesh.ConnectAsync());

    public Task<string?> DisconnectAsync() => ChangeAsync(() => mesh.DisconnectAsync());

    public Task<string?> AllowFallbackAsync(bool allow) => ChangeAsync(() => mesh.ChooseFallbackAsync(allow, time));

    /// <summary>Sends a chat message, and updates its delivery state in the feed.</summary>
    /// <param name="feed">The feed that shows the message.</param>
    /// <param name="to">The recipient; null for a broadcast.</param>
    /// <returns>The delivery error; null if none is known.</returns>
    public async Task<MeshException?> SendAsync(MeshFeed feed, string text, PeerId? to)
    {
        ChatLine line = new(feed.NextNumber(), time.GetUtcNow(), mesh.PeerId, to, MeshFeed.Clip(text), mesh.NetworkName)
        {
            IsOwn = true, Delivery = ChatDelivery.Sending, Note = "sending"
        };
        feed.Put(line);
        MeshException? fault = null;
        try
        {
            if (to is { } target)
            {
                SentDirectMessage sent = await mesh.SendDirectMessageAsync(target, JValue.CreateString(text));
                line = line with
                {
                    Network = sent.NetworkName,
                    Delivery = sent.Acknowledged ? ChatDelivery.Acknowledged : ChatDelivery.Sent,
                    Note = sent.Acknowledged ? "acknowledged" : "sent; a legacy peer cannot acknowledge",
                };
            }
            else
            {
                SentMessage sent = await mesh.SendMessageAsync(text, new SendOptions { Track = ConfirmationTimeout });
                int members = sent.Confirmations?.Members ?? 0;
                line = line with
                {
                    Network = sent.NetworkName,
                    Delivery = members > 0 ? ChatDelivery.Confirmed : ChatDelivery.Sent,
                    Note = members > 0 ? $"confirmed by {members}{(sent.Confirmations!.IsCapped ? " or more" : "")}" : "sent; not confirmed yet",
                };
            }
        }
        catch (MeshException refused)
        {
            fault = refused;
            line = line with { Delivery = ChatDelivery.Failed, Note = $"not delivered: {refused.Message}" };
        }

        feed.Put(line);
        return fault;
    }

    public void Dispose() => _changes.Dispose();

    private async Task<string?> ChangeAsync(Func<Task> change)
    {
        await _changes.WaitAsync();
        try
        {
            await change();
            return null;
        }
        catch (MeshException refused)
        {
            return refused.Message;
        }
        finally
        {
            _changes.Release();
        }
    }
}

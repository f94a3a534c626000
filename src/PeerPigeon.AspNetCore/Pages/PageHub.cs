using System.Text.Json;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The methods that a page can call. SignalR starts them in the order in which the page has sent them.</summary>
internal sealed class PageHub(PageGateway gateway) : Microsoft.AspNetCore.SignalR.Hub
{
    private static readonly Task<PageResult> NotAdmitted =
        Task.FromResult(new PageResult(Error: new(MeshErrors.NotConnected, "the page is not in a room")));

    private PageSession? Session => Context.Features.Get<PageSession>();

    public override Task OnConnectedAsync() => gateway.AdmitAsync(Context.Features.Get<HubConnectionContext>()!);

    public override Task OnDisconnectedAsync(Exception? exception)
    {
        Session?.Dispose();
        return Task.CompletedTask;
    }

    public Task<PageResult> Subscribe(string? kind, string? name) => Session?.SubscribeAsync(new(kind ?? "", name ?? "")) ?? NotAdmitted;

    public void Unsubscribe(string? kind, string? name) => Session?.Unsubscribe(new(kind ?? "", name ?? ""));

    public Task<PageResult> Publish(string? topic, JsonElement value) => Session?.PublishAsync(topic ?? "", value) ?? NotAdmitted;

    public Task<PageResult> Ask(string? topic, JsonElement value, int timeoutMs, bool idempotent) =>
        Session?.AskAsync(topic ?? "", value, TimeSpan.FromMilliseconds(timeoutMs), idempotent) ?? NotAdmitted;

    /// <summary>Gives the gateway each connection. A send to one of SignalR's groups would wait for its slowest page.</summary>
    internal sealed class Connections(ILogger<DefaultHubLifetimeManager<PageHub>> log) : DefaultHubLifetimeManager<PageHub>(log)
    {
        public override Task OnConnectedAsync(HubConnectionContext connection)
        {
            connection.Features.Set(connection);
            return base.OnConnectedAsync(connection);
        }
    }
}

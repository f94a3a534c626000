using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The node API of one room, from its first request until it closes. A room that reopens gets a new one.</summary>
internal sealed class ServedRoom : IDisposable
{
    private readonly MeshHandle _room;
    private readonly MeshCommands _commands;
    private readonly MeshEventLines _events;
    private readonly NodeApiEndpoints _api;
    private readonly FrozenDictionary<(string Method, string Path), RequestDelegate> _handlers;

    public ServedRoom(MeshHandle room, NodeAccess access, TimeProvider time)
    {
        _room = room;
        _commands = new(room.Mesh, time) { IsRoom = true };
        _events = new(room.Mesh, time);
        _api = NodeApiEndpoints.ForRoom(_commands, _events, time, access);
        _handlers = _api.Routes().ToFrozenDictionary(route => (route.Method, route.Path), route => route.Serve);
    }

    /// <param name="route">One of <see cref="NodeApiEndpoints.Describe"/>.</param>
    public async Task ServeAsync(HttpContext http, ApiRoute route)
    {
        RequestDelegate serve = _handlers[(route.Method, route.Path)];
        try
        {
            await (route.IsStreaming(http.Request) ? StreamAsync(http, serve) : serve(http));
        }
        catch (Exception fault) when (IsClosing(fault))
        {
            throw HasClosed();
        }
    }

    /// <summary>Runs an operation whose fields have been read once for several rooms.</summary>
    public async Task<JToken> RunAsync(HttpContext http, Operation operation, CommandFields fields)
    {
        _api.RequireTokenFor(operation, http);
        try
        {
            return BodyJson.ToOutput(await operation.RunAsync(_commands, _commands.WithNames(fields), http.RequestAborted));
        }
        catch (Exception fault) when (IsClosing(fault))
        {
            throw HasClosed();
        }
    }

    public void Dispose()
    {
        _api.Dispose();
        _events.Dispose();
        _commands.Dispose();
    }

    private bool IsClosing(Exception fault) => fault is OperationCanceledException or ObjectDisposedException && _room.Closed.IsCompleted;

    private MeshException HasClosed() =>
        new(MeshErrors.NotConnected, $"the room '{Printable.Brief(_room.Name)}' has closed; the command was cancelled, but may have taken effect");

    // A stream ends with its room. A client that reconnects is authorized again, and reaches the room that has the name by then.
    private async Task StreamAsync(HttpContext http, RequestDelegate serve)
    {
        CancellationToken aborted = http.RequestAborted;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        http.RequestAborted = ended.Token;
        try
        {
            Task serving = serve(http);
            if (await Task.WhenAny(serving, _room.Closed) != serving)
                await ended.CancelAsync();
            await serving;
        }
        finally
        {
            http.RequestAborted = aborted;
        }
    }
}

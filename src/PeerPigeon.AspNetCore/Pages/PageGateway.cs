using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Admits pages to their rooms, ends their rights, and moves them to other replicas when the host stops.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and its token outlives the host.")]
internal sealed class PageGateway(
    IServiceProvider services, Func<ClaimsPrincipal, string, IServiceProvider, Task<PageRights?>> grant, PeerPigeonPagesOptions options)
{
    private static readonly TimeSpan GrantTimeout = TimeSpan.FromSeconds(10);

    // A revocation does not reach a replica that is cut off, and an application may not send one.
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(1);

    private readonly MeshRegistry _registry = services.GetService<MeshRegistry>()
        ?? throw new InvalidOperationException("the gateway for pages needs a mesh or rooms; call AddPeerPigeon, or WithPeerPigeon inside AddAkka");

    private readonly TimeProvider _time = services.GetService<TimeProvider>() ?? TimeProvider.System;
    private readonly ILogger _log = services.GetRequiredService<ILogger<PageGateway>>();
    private readonly ConcurrentDictionary<PageSession, bool> _sessions = [];
    private readonly CancellationTokenSource _stopped = new();
    private readonly Lock _gate = new();
    private TokenBucket _originWarnings = new(perSecond: 1.0 / 60, burst: 1);
    private bool _isStopping;

    public PeerPigeonPagesOptions Options => options;

    /// <summary>Is cancelled when the pages have left a stopping host.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Refuses a request before it becomes a connection.</summary>
    public ValueTask<object?> GuardAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        HttpRequest request = call.HttpContext.Request;
        if (!PageOrigins.Admit(request, options.AllowedOrigins))
        {
            WarnOfOrigin(request);
            return new(Results.Text("a page of this origin may not connect", statusCode: StatusCodes.Status403Forbidden));
        }

        // A negotiation works with one replica, and fails with a second one.
        if (HttpMethods.IsPost(request.Method))
            return new(Results.Text("connect with a WebSocket, and skip the negotiation", statusCode: StatusCodes.Status400BadRequest));
        return next(call);
    }

    /// <summary>A browser hides the status of a WebSocket's request, so a page learns of its refusal through the connection.</summary>
    public async Task AdmitAsync(HubConnectionContext connection)
    {
        PageConnection page = new(connection, _time);
        try
        {
            await JoinAsync(page, connection);
        }
        catch (MeshException refusal)
        {
            await page.CloseAsync(PageError.Of(refusal));
        }
    }

    public async Task StopAsync()
    {
        lock (_gate)
            _isStopping = true;
        await Task.WhenAll(_sessions.Keys.Select(session => session.LeaveAsync()));

        // SignalR then aborts what is left, and would discard the last messages if it did so at once.
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        await _stopped.CancelAsync();
    }

    private static string UserOf(ClaimsPrincipal user) =>
        user.FindFirstValue(ClaimTypes.NameIdentifier) ?? user.FindFirstValue("sub") ?? user.Identity?.Name ?? "";

    private async Task JoinAsync(PageConnection page, HubConnectionContext connection)
    {
        HttpContext http = connection.GetHttpContext()!;
        RequireSignIn(http);
        string name = http.Request.Query["room"].ToString();

        // The rights come first, so that a refusal is the same for a room that exists and for one that does not.
        ClaimsPrincipal user = http.User;
        PageRights rights = await GrantAsync(user, name);
        (IPeerPigeonMesh mesh, Task? closing) = FindRoom(name) ?? throw NotOpen(name);
        PageSession session = new(page, PageRoom.Of(mesh, closing, _time), rights, options, _time);
        lock (_gate)
        {
            if (_isStopping)
                throw new MeshException(PageError.Stopping.Code, PageError.Stopping.Message);
            session.Join();
            connection.Features.Set(session);
            _sessions[session] = true;
        }

        _ = RecheckAsync(session, user, name);
    }

    private void RequireSignIn(HttpContext http)
    {
        bool isSignedIn = http.User.Identities.Any(identity => identity.IsAuthenticated);
        if (!isSignedIn && http.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is null)
        {
            string reason = http.RequestServices.GetService<IAuthenticationService>() is null
                ? "the server has no authentication; call AddAuthentication, or AllowAnonymous on the gateway"
                : "nobody is signed in with the server's default scheme, or the sign-in has expired; sign in again";
            throw new MeshException(MeshErrors.Unauthorized, reason);
        }

        // A bearer token passes for five minutes after its expiry, during which SignalR would close each new connection a second later.
        DateTimeOffset? expiry = http.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Properties?.ExpiresUtc;
        if (expiry <= _time.GetUtcNow())
            throw new MeshException(MeshErrors.Unauthorized, "the sign-in has expired; sign in again");
    }

    private async Task<PageRights> GrantAsync(ClaimsPrincipal user, string room)
    {
        try
        {
            if (await Task.Run(CallAsync).WaitAsync(GrantTimeout, _time) is { } rights)
                return rights with { User = rights.User ?? UserOf(user) };
        }
        catch (Exception error)
        {
            _log.PageRightsFailed(error, Printable.Brief(room));
            throw new MeshException(MeshErrors.Internal, "the page's rights cannot be determined now; the server's log has the cause");
        }

        throw new MeshException(MeshErrors.Forbidden, $"this user may not join {Describe(room)}");

        async Task<PageRights?> CallAsync()
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            return await grant(user, room, scope.ServiceProvider);
        }
    }

    private async Task RecheckAsync(PageSession session, ClaimsPrincipal user, string room)
    {
        try
        {
            PageRights current = session.Rights;
            while (current.IsSameAs(session.Rights))
            {
                await Task.Delay(RecheckInterval, _time, session.Aborted);
                current = await GrantAsync(user, room);
            }

            await session.CloseAsync(PageError.RightsChanged);
        }
        catch (MeshException refusal)
        {
            await session.CloseAsync(PageError.Of(refusal));
        }
        catch (OperationCanceledException)
        {
            // The page has disconnected.
        }
        finally
        {
            _sessions.TryRemove(session, out _);
        }
    }

    // A name selects only rooms. The options select the declared mesh, so a page cannot reach a second one that the host declares later.
    private (IPeerPigeonMesh Mesh, Task? Closing)? FindRoom(string name)
    {
        if (name.Length > 0)
            return _registry.FindRoom(name) is { } room ? (room.Mesh, room.Closing) : null;
        return _registry.Options.ContainsKey(options.Mesh) ? (_registry.Get(options.Mesh), null) : null;
    }

    private MeshException NotOpen(string name) => new(
        MeshErrors.NotFound,
        name.Length > 0
            ? $"{Describe(name)} is not open at this replica"
            : $"the page names no room, and the host has no mesh '{options.Mesh}'; pass the option 'room' to connect");

    private static string Describe(string room) => room.Length > 0 ? $"the room '{Printable.Brief(room)}'" : "without naming a room";

    private void WarnOfOrigin(HttpRequest request)
    {
        lock (_gate)
        {
            if (_originWarnings.TryTake(MonotonicTime.Start + _time.GetElapsedTime(0)))
                _log.PageOriginRefused(Printable.Brief(request.Headers.Origin.ToString()), Printable.Brief(request.Headers.Host.ToString()));
        }
    }
}

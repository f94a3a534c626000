using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>The pages of one mesh in this process, from the first page until the mesh ends. All gateways of a host share it.</summary>
internal sealed class PageRoom
{
    // It exceeds the time for which RevokePagesAsync waits, after which a sign-out's response deletes the cookie.
    private static readonly TimeSpan RevocationRepeatDelay = TimeSpan.FromSeconds(5);

    private static readonly ConditionalWeakTable<IPeerPigeonMesh, PageRoom> Rooms = [];
    private static readonly Lock Creation = new();

    private readonly Lock _gate = new();
    private readonly Dictionary<string, User> _users = new(StringComparer.Ordinal);
    private readonly Presence _presence;
    private readonly TimeProvider _time;
    private bool _isClosed;

    private PageRoom(IPeerPigeonMesh mesh, TimeProvider time)
    {
        Mesh = mesh;
        _time = time;
        _presence = new(mesh, ListUsers, time);
        Feeds = new(mesh, _presence, time);
    }

    public IPeerPigeonMesh Mesh { get; }

    public RoomFeeds Feeds { get; }

    public static PageRoom? Find(IPeerPigeonMesh mesh) => Rooms.TryGetValue(mesh, out PageRoom? room) ? room : null;

    /// <param name="mesh">The mesh of a room, or a declared one.</param>
    /// <param name="closing">Completes when the room begins to close. It is null for a declared mesh, which ends after the web server.</param>
    /// <param name="time">The host's clock.</param>
    /// <exception cref="MeshException">The mesh cannot answer the requests of other gateways, for example because of its policy.</exception>
    public static PageRoom Of(IPeerPigeonMesh mesh, Task? closing, TimeProvider time)
    {
        lock (Creation)
        {
            if (Find(mesh) is { } known)
                return known;
            PageRoom room = new(mesh, time);
            room.AnswerReplicas();
            Rooms.Add(mesh, room);
            if (closing is not null)
                _ = room.CloseAfterAsync(closing);
            return room;
        }
    }

    /// <returns>The budget of the page's user, or null for an anonymous page.</returns>
    /// <exception cref="MeshException">The page cannot join now.</exception>
    public PageBudget? Add(PageSession page, PeerPigeonPagesOptions options)
    {
        lock (_gate)
        {
            if (_isClosed)
                throw new MeshException(PageError.RoomClosed.Code, PageError.RoomClosed.Message);

            bool isAnonymous = page.User.Length == 0;
            if (!_users.TryGetValue(page.User, out User? user))
            {
                user = new(Pages: [], isAnonymous ? null : PageBudget.OfUser(options, _time));
                _users.Add(page.User, user);
            }

            if (user.Pages.Count >= options.MaxPagesPerUser && !isAnonymous)
                throw new MeshException(MeshErrors.Busy, $"this user has {user.Pages.Count} pages in the room; close one, or raise MaxPagesPerUser");
            user.Pages.Add(page);
            if (user.Pages.Count == 1)
                _presence.Announce();
            return user.Budget;
        }
    }

    public void Remove(PageSession page)
    {
        lock (_gate)
        {
            if (!_users.TryGetValue(page.User, out User? user))
                return;
            bool wasPresent = user.Pages.Remove(page);
            if (!wasPresent || user.Pages.Count > 0)
                return;
            _presence.Announce();
            _ = ForgetAsync(page.User);
        }
    }

    /// <summary>Ends the rights of a user's pages, and again of those that join before the application's change has taken effect.</summary>
    /// <returns>Whether the user had a page here.</returns>
    public bool Revoke(string user)
    {
        _ = RepeatAsync();
        return Disconnect(user);

        async Task RepeatAsync()
        {
            await Task.Delay(RevocationRepeatDelay, _time);
            Disconnect(user);
        }
    }

    private bool Disconnect(string user)
    {
        PageSession[] pages;
        lock (_gate)
            pages = [.. _users.GetValueOrDefault(user)?.Pages ?? []];
        foreach (PageSession page in pages)
            _ = page.CloseAsync(PageError.RightsChanged);
        return pages.Length > 0;
    }

    // A user who reconnects earlier gets the same budget.
    private async Task ForgetAsync(string name)
    {
        await Task.Delay(PageBudget.RefillTime, _time);
        lock (_gate)
        {
            if (_users.GetValueOrDefault(name) is { Pages.Count: 0 })
                _users.Remove(name);
        }
    }

    private string[] ListUsers()
    {
        lock (_gate)
            return [.. _users.Where(user => user.Key.Length > 0 && user.Value.Pages.Count > 0).Select(user => user.Key)];
    }

    // The handlers end with the mesh.
    private void AnswerReplicas()
    {
        IAsyncDisposable users = Replicas.Handle(Mesh, GatewayTopics.Users, _ => ListUsers());
        try
        {
            Replicas.Handle(Mesh, GatewayTopics.Revoke, Revoke);
        }
        catch (MeshException)
        {
            _ = users.DisposeAsync().AsTask();
            throw;
        }
    }

    private async Task CloseAfterAsync(Task closing)
    {
        await closing.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        PageSession[] pages;
        lock (_gate)
        {
            _isClosed = true;
            pages = [.. _users.Values.SelectMany(user => user.Pages)];
        }

        await Task.WhenAll(pages.Select(page => page.CloseAfterCallsAsync(PageError.RoomClosed)));
    }

    private sealed record User(HashSet<PageSession> Pages, PageBudget? Budget);
}

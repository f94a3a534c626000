using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>The pages of one mesh in this process, from the first page until the mesh ends. All gateways of a host share it.</summary>
internal sealed class PageRoom
{
    private static readonly ConditionalWeakTable<IPeerPigeonMesh, PageRoom> Rooms = [];
    private static readonly Lock Creation = new();

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<PageSession>> _pagesOfUser = new(StringComparer.Ordinal);
    private readonly Presence _presence;
    private long _revocations;
    private bool _isClosed;

    private PageRoom(IPeerPigeonMesh mesh, TimeProvider time)
    {
        Mesh = mesh;
        _presence = new(mesh, ListUsers, time);
        Feeds = new(mesh, _presence, time);
    }

    public IPeerPigeonMesh Mesh { get; }

    public RoomFeeds Feeds { get; }

    /// <summary>The number of revocations so far. Rights that were determined before the last one may be outdated.</summary>
    public long Revocations => Volatile.Read(ref _revocations);

    public static PageRoom? Find(IPeerPigeonMesh mesh) => Rooms.TryGetValue(mesh, out PageRoom? room) ? room : null;

    /// <param name="mesh">The mesh of a room, or a declared one.</param>
    /// <param name="closed">Completes when the room has closed. It is null for a declared mesh, which ends after the web server.</param>
    /// <param name="time">The host's clock.</param>
    /// <exception cref="MeshException">The mesh cannot answer the requests of other gateways, for example because of its policy.</exception>
    public static PageRoom Of(IPeerPigeonMesh mesh, Task? closed, TimeProvider time)
    {
        lock (Creation)
        {
            if (Find(mesh) is { } known)
                return known;
            PageRoom room = new(mesh, time);
            room.AnswerReplicas();
            Rooms.Add(mesh, room);
            if (closed is not null)
                _ = room.CloseAfterAsync(closed);
            return room;
        }
    }

    /// <exception cref="MeshException">The page cannot join now.</exception>
    public void Add(PageSession page, long revocations, int maxPagesPerUser)
    {
        lock (_gate)
        {
            if (_isClosed || revocations != _revocations)
                throw new MeshException(MeshErrors.NotConnected, "the room has changed while the page was joining; connect again");

            HashSet<PageSession> pages = _pagesOfUser.GetValueOrDefault(page.User) ?? [];
            if (pages.Count >= maxPagesPerUser && page.User.Length > 0)
                throw new MeshException(MeshErrors.Busy, $"this user has {pages.Count} pages in the room; close one, or raise MaxPagesPerUser");
            pages.Add(page);
            if (_pagesOfUser.TryAdd(page.User, pages))
                _presence.Announce();
        }
    }

    public void Remove(PageSession page)
    {
        lock (_gate)
        {
            if (!_pagesOfUser.TryGetValue(page.User, out HashSet<PageSession>? pages))
                return;
            pages.Remove(page);
            if (pages.Count > 0)
                return;
            _pagesOfUser.Remove(page.User);
            _presence.Announce();
        }
    }

    /// <summary>Ends the rights of a user's pages.</summary>
    /// <returns>Whether the user had a page here.</returns>
    public bool Revoke(string user)
    {
        PageSession[] pages;
        lock (_gate)
        {
            _revocations++;
            pages = [.. _pagesOfUser.GetValueOrDefault(user) ?? []];
        }

        Close(pages, PageError.RightsChanged);
        return pages.Length > 0;
    }

    private static void Close(PageSession[] pages, PageError reason)
    {
        foreach (PageSession page in pages)
            _ = page.CloseAsync(reason);
    }

    private string[] ListUsers()
    {
        lock (_gate)
            return [.. _pagesOfUser.Keys.Where(user => user.Length > 0)];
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

    private async Task CloseAfterAsync(Task closed)
    {
        await closed.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        PageSession[] pages;
        lock (_gate)
        {
            _isClosed = true;
            pages = [.. _pagesOfUser.Values.SelectMany(ofUser => ofUser)];
        }

        Close(pages, new(MeshErrors.NotFound, "the room has closed"));
    }
}

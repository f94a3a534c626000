using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps an outbox from sending to strangers after its peer has lost its state directory or its network key. It is thread-safe.</summary>
/// <remarks>Such a peer cannot know that its network was closed, so the application's database remembers it.</remarks>
internal sealed class OutboxNetworks<TContext>(PeerPigeonMesh mesh, IServiceScopeFactory scopes)
    where TContext : DbContext
{
    private static readonly Diagnosis NoChosenNetwork = new(
        "the outbox does not send to the public network 'global' by default",
        "check that StatePath is this peer's state directory. A member of a managed network needs that directory or a new Invitation. Only for "
        + "another network, set NetworkName (to 'global' for the public one)");

    private volatile string? _allowed;      // a wire name; a refusal is not cached, so that its remedy works at once

    /// <summary>Returns why the outbox must not use a home network, or null if it may.</summary>
    public Diagnosis? FindRefusal(NetworkName home) => home.IsGlobal && !mesh.IsNetworkConfigured ? NoChosenNetwork : FindStricter(home);

    /// <summary>Keeps a host from serving an open network if the database remembers a closed one. Only that can tell without a volume.</summary>
    /// <exception cref="InvalidOperationException">The mesh has started without its key or its managed state.</exception>
    public void RequireProtection(NetworkName home)
    {
        if (!home.IsPrivate && TryFindStricter(home) is { } refusal)
            throw new InvalidOperationException(refusal.ToString());
    }

    /// <exception cref="InvalidOperationException">The outbox must not use this home network.</exception>
    public void Require(NetworkName home)
    {
        if (FindRefusal(home) is { } refusal)
            throw new InvalidOperationException(refusal.ToString());
    }

    /// <summary>Stores the home network if it is private or managed.</summary>
    public async Task RememberAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        string name = home.Value;
        NetworkKind kind = NetworkKinds.Of(mesh, home);
        IQueryable<NetworkRow> stored = db.AllRows<NetworkRow>().Where(row => row.Name == name && row.Kind == kind);
        if (kind != NetworkKind.Open && !await stored.AnyAsync(cancel))
            await db.TryInsertAsync(new NetworkRow { Name = name, Kind = kind }, stored, cancel);
    }

    /// <summary>Describes a more closed network that the database remembers; null if there is none, or the database cannot be read yet.</summary>
    private Diagnosis? TryFindStricter(NetworkName home)
    {
        try
        {
            return FindStricter(home);
        }
        catch (Exception)
        {
            return null;      // the relay reports the failure, and repeats this check before it sends
        }
    }

    private Diagnosis? FindStricter(NetworkName home)
    {
        NetworkKind kind = NetworkKinds.Of(mesh, home);
        if (kind == NetworkKind.Managed || _allowed == home.WireName)
            return null;

        // The caller's context may be in the middle of a query.
        using IServiceScope scope = scopes.CreateScope();
        NetworkRow? stricter = scope.ServiceProvider.GetRequiredService<TContext>().AllRows<NetworkRow>().AsEnumerable()
            .Where(row => row.Kind > kind && (row.Name == home.Value || !mesh.IsNetworkConfigured)).MaxBy(row => row.Kind);
        if (stricter is null)
        {
            _allowed = home.WireName;
            return null;
        }

        (string was, string remedy) = stricter.Kind == NetworkKind.Managed
            ? ("managed", "restore its state directory, or give it a new Invitation")
            : ("private", "set its NetworkKey");
        string kindNow = home.IsPrivate ? "private" : "open";
        return new(
            $"the outbox belongs to the {was} network '{stricter.Name}', but this peer is in the {kindNow} network '{home}'",
            $"{remedy}. To leave the {was} network on purpose, delete its row from the table {NetworkRow.Table}");
    }
}

/// <summary>Who can join a network, from the most open kind to the most closed. The values are stored.</summary>
internal enum NetworkKind
{
    Open = 0,
    Private = 1,
    Managed = 2,
}

internal static class NetworkKinds
{
    public static NetworkKind Of(PeerPigeonMesh mesh, NetworkName home) =>
        !home.IsPrivate ? NetworkKind.Open : mesh.View.Managed is null ? NetworkKind.Private : NetworkKind.Managed;
}

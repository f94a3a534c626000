using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors;

/// <summary>A scoped service that names the room, and so the tenant, for which its scope works.</summary>
/// <remarks>
/// The scope of a room's handler has that room. A web request calls <see cref="TrySelect"/> in a middleware, and a background job calls
/// <see cref="MeshRegistry.CreateScope(string)"/>. Such a scope also provides the room's <see cref="MeshHandle"/> and its
/// <see cref="IPeerPigeonMesh"/>.
/// </remarks>
/// <example>
/// <code>
/// builder.Services.AddDbContext&lt;AppDbContext&gt;((services, options) =>
///     options.UseSqlite(builder.Configuration.GetConnectionString(services.GetRequiredService&lt;CurrentRoom&gt;().Name)));
/// </code>
/// </example>
public sealed class CurrentRoom
{
    private readonly MeshRegistry _registry;
    private string? _name;
    private MeshHandle? _handle;

    internal CurrentRoom(MeshRegistry registry) => _registry = registry;

    /// <summary>Whether the scope has a room.</summary>
    [MemberNotNullWhen(true, nameof(_name))]
    public bool IsSelected
    {
        get
        {
            WasAsked = true;
            return _name is not null;
        }
    }

    /// <summary>The name of the room.</summary>
    /// <exception cref="InvalidOperationException">The scope has no room.</exception>
    public string Name => IsSelected ? _name : throw NotSelected();

    /// <summary>The room. It may have closed since it was selected, and its calls then fail.</summary>
    /// <exception cref="InvalidOperationException">The scope has no room, or the library has created it to delete a closed room's data.</exception>
    public MeshHandle Handle => _handle ?? throw (IsSelected ? NotOpen(_name) : NotSelected());

    /// <summary>Whether a service has asked for the room. In a scope without one, that explains why the service could not be created.</summary>
    internal bool WasAsked { get; private set; }

    /// <summary>Whether a service of the scope has got the default mesh, because there was no room yet.</summary>
    internal bool HasDefaultMesh { get; set; }

    /// <summary>Gives the scope a room. Call it before resolving a service that depends on the room.</summary>
    /// <remarks>It checks no rights. Take the name from the authenticated caller, and not from what a request claims.</remarks>
    /// <exception cref="InvalidOperationException">No such room is open, or the scope already has another one or the default mesh.</exception>
    public void Select(string name)
    {
        if (!TrySelect(name))
            throw NotOpen(name);
    }

    /// <returns>False if no such room is open.</returns>
    /// <exception cref="InvalidOperationException">The scope already has another room, or the default mesh.</exception>
    /// <inheritdoc cref="Select(string)" />
    public bool TrySelect(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (_name == name)
            return true;
        if (_registry.FindRoom(name) is not { } room)
            return false;
        Select(name, room);
        return true;
    }

    /// <param name="room">Null for a room that is not open.</param>
    internal void Select(string name, MeshHandle? room)
    {
        // The services that the scope has already created would go on working for the first room.
        if (IsSelected)
            throw new InvalidOperationException($"this scope works for the room '{_name}', and cannot change to '{name}'; create another scope");
        if (HasDefaultMesh)
        {
            throw new InvalidOperationException(
                $"a service of this scope has the default mesh, and would not send in the room '{name}'; select the room before IPeerPigeonMesh is "
                + "resolved, or inject the default mesh with [FromKeyedServices(MeshRegistry.DefaultName)]");
        }

        _name = name;
        _handle = room;
    }

    private static InvalidOperationException NotSelected() => new(
        "this service scope has no room; call CurrentRoom.Select(name) before resolving services that need it, "
        + "or create the scope with MeshRegistry.CreateScope(name)");

    private static InvalidOperationException NotOpen(string name) =>
        new($"the room '{name}' is not open in this process; check its name, and MeshRegistry.GetProblems()");
}

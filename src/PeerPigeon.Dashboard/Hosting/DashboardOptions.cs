using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Dashboard;

/// <summary>Options for the dashboard: the mesh that it shows, its access token and its limits.</summary>
public sealed class DashboardOptions
{
    /// <summary>The networks that have a button by default: global, gaming, work, family and test.</summary>
    public static IReadOnlyList<string> DefaultQuickNetworks { get; } = ["global", "gaming", "work", "family", "test"];

    /// <summary>
    /// The peer that the dashboard shows. If null, it shows the host's <see cref="IPeerPigeonMesh"/>, or only the hub if the host has no mesh.
    /// </summary>
    public IPeerPigeonMesh? Mesh { get; set; }

    /// <summary>Other peers in this process, by name. The Mesh tab also draws their links. Empty by default.</summary>
    public IReadOnlyDictionary<string, IPeerPigeonMesh> Neighbourhood { get; set; } = new Dictionary<string, IPeerPigeonMesh>(StringComparer.Ordinal);

    /// <summary>
    /// The token that every browser must present, at least 16 characters. Local browsers need it too, because behind a proxy all look local.
    /// Outside Development, it or <see cref="AuthorizationPolicy"/> is required. With neither, only browsers on this machine are served. The token is
    /// never logged. The login cookie lasts until the process or the browser stops.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>
    /// The name of the host's authorization policy that every user must satisfy. If <see cref="Token"/> is set too, users need both. Roster changes
    /// always need the token.
    /// </summary>
    public string? AuthorizationPolicy { get; set; }

    /// <summary>
    /// Decides whether a user may view and operate the room with this name. If it is set, the tabs of each open room are served under
    /// <c>rooms/NAME</c>, and the Rooms tab lists only the permitted rooms. If null, the default, that tab lists all rooms, and none can be opened.
    /// </summary>
    /// <remarks>
    /// It applies after the check of <see cref="Token"/>. The user comes from the host's authentication, and is anonymous without one. An open page
    /// asks again every 30 seconds, and an exception counts as a refusal. It does not guard the tabs of the default mesh or the hub.
    /// </remarks>
    /// <example><c>options.AuthorizeRoom = (user, room) => ValueTask.FromResult(user.HasClaim("tenant", room));</c></example>
    public Func<ClaimsPrincipal, string, ValueTask<bool>>? AuthorizeRoom { get; set; }

    /// <summary>
    /// The directory in which <c>npm install peerpigeon@1.1.3</c> was run, for the page <c>/peer</c>. Default: the current directory. Without the
    /// package that page says how to install it.
    /// </summary>
    public string PeerPackageDirectory { get; set; } = WorkingDirectory.Find() ?? AppContext.BaseDirectory;

    /// <summary>The hub to which the page <c>/peer</c> connects. Defaults to the mesh's hub, or to this host if the mesh has none.</summary>
    public Uri? PeerHub { get; set; }

    /// <summary>
    /// The maximum number of open pages, 1 to 1,000, default 32. Further pages show a notice instead. Each costs a connection and a Blazor circuit.
    /// </summary>
    public int MaxPages { get; set; } = 32;

    /// <summary>
    /// Whether to keep the last few hundred events and messages in memory while no page is open, for pages opened later. Default true. If false, the
    /// dashboard costs nothing while no page is open, and records nothing during that time.
    /// </summary>
    public bool KeepsHistory { get; set; } = true;

    // Null by default, because configuration binding would append to a list instead of replacing it.
    /// <summary>
    /// The networks for which the Network tab always has a button, before those that the peer has used or the hub lists. Null (the default):
    /// <see cref="DefaultQuickNetworks"/>. Empty: none.
    /// </summary>
    public IReadOnlyList<string>? QuickNetworks { get; set; }

    internal void Validate()
    {
        foreach (string name in QuickNetworks ?? [])
        {
            if (string.IsNullOrWhiteSpace(name))
                throw new ValidationException("the dashboard's QuickNetworks has an empty name; remove it");
            if (!NetworkName.TryParse(name, out _, out string? error))
                throw new ValidationException($"the dashboard's QuickNetworks: {error}");
        }

        if (Token is { Length: < 16 })
            throw new ValidationException(
                $"the dashboard's Token has {Token.Length} characters and must have at least 16; generate one with: openssl rand -hex 16");
        if (MaxPages is < 1 or > 1_000)
            throw new ValidationException($"the dashboard's MaxPages ({MaxPages}) must be from 1 to 1,000");
    }
}

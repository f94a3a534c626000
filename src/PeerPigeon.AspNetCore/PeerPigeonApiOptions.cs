using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Options for the node API: which mesh it serves, and the credentials that callers need.</summary>
/// <remarks>Pass them to <c>MapPeerPigeonApi</c>, or bind them to a configuration section with <c>Configure</c>.</remarks>
public sealed record PeerPigeonApiOptions
{
    /// <summary>The minimum length of a token, in characters, so that it cannot be guessed.</summary>
    public const int MinTokenLength = 16;

    /// <summary>The name of the mesh, if the host has several; empty for the default mesh.</summary>
    public string Mesh { get; init; } = MeshRegistry.DefaultName;

    /// <summary>
    /// The token that every caller must send as <c>Authorization: Bearer</c>; at least <see cref="MinTokenLength"/> characters. Outside
    /// Development, it or <see cref="AuthorizationPolicy"/> is required. With neither, the API serves only callers on this machine.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>
    /// The name of the host's authorization policy that every caller must satisfy, except for health probes. If <see cref="Token"/> is set too,
    /// callers need both. Backups and roster changes always need the token.
    /// </summary>
    public string? AuthorizationPolicy { get; init; }

    /// <summary>
    /// Decides whether a request may use the room with this name. If it is set, the API of each open room is served under <c>/rooms/NAME</c>, and
    /// the host needs no default mesh. If null, the default, no room is served.
    /// </summary>
    /// <remarks>
    /// It is called for each request, also for a room that does not exist, once the caller has passed the check of <see cref="Token"/> or
    /// <see cref="AuthorizationPolicy"/>. The caller is then an operator of the room, and <c>/metrics</c> names all rooms.
    /// </remarks>
    /// <example><c>AuthorizeRoom = (http, room) => ValueTask.FromResult(http.User.HasClaim("operates", room))</c></example>
    public Func<HttpContext, string, ValueTask<bool>>? AuthorizeRoom { get; init; }

    internal NodeAccess CreateAccess() => new(Checked().Token) { Policy = AuthorizationPolicy };

    internal PeerPigeonApiOptions Checked() => Token is { Length: < MinTokenLength }
        ? throw new System.ComponentModel.DataAnnotations.ValidationException(
            $"the token of {Token.Length} characters is too short; it must have at least {MinTokenLength}")
        : this;
}

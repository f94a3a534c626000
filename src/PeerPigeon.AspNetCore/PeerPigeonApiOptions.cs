using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Options for the node API: which mesh it serves, and the token that callers need.</summary>
public sealed record PeerPigeonApiOptions
{
    /// <summary>The minimum length of a token, in characters, so that it cannot be guessed.</summary>
    public const int MinTokenLength = 16;

    /// <summary>The name of the mesh, if the host has several; empty for the default mesh.</summary>
    public string Mesh { get; init; } = MeshRegistry.DefaultName;

    /// <summary>
    /// The token that every caller must send as <c>Authorization: Bearer</c>; at least <see cref="MinTokenLength"/> characters. If null, the default,
    /// the API serves only callers on this machine. Set it behind a proxy or a tunnel: callers through one that adds no forwarding headers look
    /// local.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>
    /// Decides whether a request may use the room with this name. If it is set, the API of each open room is served under <c>/rooms/NAME</c>, and
    /// the host needs no default mesh. If null, the default, no room is served.
    /// </summary>
    /// <remarks>
    /// It is called for each request, also for a room that does not exist, once the caller has been identified: by the <see cref="Token"/>, by the
    /// host's authentication, or, if there is no token, as a local caller. Backups and roster changes always need the token. <c>/metrics</c> then
    /// names all rooms, so it is not served to a caller who only has the host's authentication.
    /// </remarks>
    /// <example><c>AuthorizeRoom = (http, room) => ValueTask.FromResult(http.User.HasClaim("tenant", room))</c></example>
    public Func<HttpContext, string, ValueTask<bool>>? AuthorizeRoom { get; init; }

    internal PeerPigeonApiOptions Checked() => Token is { Length: < MinTokenLength }
        ? throw new System.ComponentModel.DataAnnotations.ValidationException(
            $"the token of {Token.Length} characters is too short; it must have at least {MinTokenLength}")
        : this;
}

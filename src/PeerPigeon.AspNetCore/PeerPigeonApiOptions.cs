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

    internal PeerPigeonApiOptions Checked() => Token is { Length: < MinTokenLength }
        ? throw new System.ComponentModel.DataAnnotations.ValidationException(
            $"the token of {Token.Length} characters is too short; it must have at least {MinTokenLength}")
        : this;
}

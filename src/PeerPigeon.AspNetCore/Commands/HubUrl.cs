using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses a hub URL that a user entered, with error messages for common mistakes.</summary>
internal static class HubUrl
{
    /// <summary>Reads <c>ws</c>, <c>wss</c>, <c>http</c> and <c>https</c> URLs.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Uri? hub, [NotNullWhen(false)] out string? error)
    {
        error = null;
        bool isHub = Uri.TryCreate(text, UriKind.Absolute, out hub) && hub.Scheme is "ws" or "wss" or "http" or "https" && hub.Host.Length > 0;
        // Uri reads ws://3000 as ws://0.0.11.184.
        if (ushort.TryParse(text.TrimEnd('/').Split("://", 2)[^1], out ushort port) && port > 0)
        {
            error = $"hub URL '{Printable.Address(text)}' has a port but no host; try ws://127.0.0.1:{port}";
            hub = null;
            return false;
        }

        if (isHub && hub!.UserInfo.Length == 0)
            return true;
        if (isHub)
        {
            // The error does not repeat the URL, which may contain a password.
            error = $"hub URL of {hub!.Host} contains a user name and password, which hubs do not accept; omit them";
            hub = null;
            return false;
        }

        hub = null;
        string shown = Printable.Address(text);
        error = $"hub URL '{shown}' must be absolute and start with ws://, wss://, http:// or https://"
            + (text.Contains("//", StringComparison.Ordinal) ? "" : $"; try ws://{shown}");
        return false;
    }

    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static Uri Parse(string text) =>
        TryParse(text, out Uri? hub, out string? error) ? hub : throw new MeshException(MeshErrors.BadCommand, error);
}

using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace PeerPigeon.AspNetCore;

/// <summary>The address of a room, <c>rooms/NAME</c>, where the name is encoded as by <c>encodeURIComponent</c>.</summary>
/// <remarks>The dashboard compiles this file too.</remarks>
internal static class RoomPath
{
    public const string Pattern = "/rooms/{room}";

    /// <summary>False for the two names that clients and servers resolve as relative paths, however they are encoded.</summary>
    public static bool IsAddressable(string room) => room is not ("" or "." or "..");

    /// <summary>The relative address, with a slash at its end.</summary>
    public static string Of(string room) => $"rooms/{Uri.EscapeDataString(room)}/";

    /// <summary>The name in a request that has matched <see cref="Pattern"/>.</summary>
    /// <remarks>
    /// The server decodes all but an encoded slash, so only the raw path tells <c>a/b</c> from a room that is really named <c>a%2Fb</c>.
    /// </remarks>
    public static string NameIn(HttpContext http)
    {
        string routed = (string)http.Request.RouteValues["room"]!;
        string withSlashes = DecodeSlashes(routed);
        if (withSlashes == routed)
            return routed;
        string[] rawSegments = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0].Split('/');
        return rawSegments.Select(Uri.UnescapeDataString).FirstOrDefault(name => DecodeSlashes(name) == withSlashes) ?? withSlashes;
    }

    private static string DecodeSlashes(string text) => text.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
}

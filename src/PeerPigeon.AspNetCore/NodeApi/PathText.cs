using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Decodes a key or name from the rest of a request path, where it is encoded as by <c>encodeURIComponent</c>.</summary>
internal static class PathText
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The text after a prefix. It is read from the raw path, because routing leaves an encoded '/' encoded.</summary>
    /// <param name="prefix">Where it begins, for example <c>/api/dht/</c>.</param>
    /// <param name="what">Its name in error messages: key, name. It is the route's parameter, too.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadKey"/>: the encoding is invalid.</exception>
    public static string After(HttpContext http, string prefix, string what)
    {
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        string path = target.Split('?', 2)[0];
        int at = path.IndexOf(prefix, StringComparison.OrdinalIgnoreCase);
        return at < 0 ? (string?)http.Request.RouteValues[what] ?? "" : Unescaped(path[(at + prefix.Length)..], what);
    }

    private static string Unescaped(string text, string what)
    {
        var bytes = new List<byte>(text.Length);
        try
        {
            for (var i = 0; i < text.Length; i++)
            {
                if (text[i] == '%')
                {
                    bytes.Add(byte.Parse(text.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));
                    i += 2;
                }
                else
                    bytes.AddRange(StrictUtf8.GetBytes(text, i, 1));
            }

            return StrictUtf8.GetString([.. bytes]);
        }
        catch (Exception refused) when (refused is FormatException or ArgumentException)
        {
            throw new MeshException(
                MeshErrors.BadKey,
                $"the {what} '{Printable.Brief(text)}' in the path is not percent-encoded UTF-8; encode it as encodeURIComponent does");
        }
    }
}

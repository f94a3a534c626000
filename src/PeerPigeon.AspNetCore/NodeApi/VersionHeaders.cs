using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The preconditions of a request about a document: <c>If-Match</c> and <c>If-None-Match</c> (RFC 9110, section 13).</summary>
/// <remarks>
/// A header that cannot be read is refused, not left out: the write would go through unguarded. Tags are compared without their <c>W/</c>, which
/// proxies add when they compress; a version means the same document all the same.
/// </remarks>
/// <param name="Match">The quoted tags of <c>If-Match</c>, or <c>*</c>.</param>
/// <param name="NoneMatch">Those of <c>If-None-Match</c>.</param>
internal sealed record VersionHeaders(string[] Match, string[] NoneMatch)
{
    private const string Any = "*";

    public bool IsEmpty => Match.Length + NoneMatch.Length == 0;

    /// <summary>The headers as the one version that must be there; empty: none may be. Null if they say anything else.</summary>
    public string? OnlyVersion => (Match, NoneMatch) switch
    {
        ([{ Length: > 2 } tag], []) => tag[1..^1],
        ([], [Any]) => "",
        _ => null,
    };

    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>: a header cannot be read.</exception>
    public static VersionHeaders Of(HttpRequest request) =>
        new(Read(request.Headers.IfMatch, HeaderNames.IfMatch), Read(request.Headers.IfNoneMatch, HeaderNames.IfNoneMatch));

    /// <summary>Tells the client the version of what it gets.</summary>
    public static void Write(HttpResponse response, string version) => response.Headers.ETag = $"\"{version}\"";

    /// <summary>Whether <c>If-Match</c> is absent or names the version; null: there is none.</summary>
    public bool Allows(string? version) => Match.Length == 0 || Names(Match, version);

    /// <summary>Whether <c>If-None-Match</c> names the version; null: there is none.</summary>
    public bool Excludes(string? version) => Names(NoneMatch, version);

    private static bool Names(string[] tags, string? version) => version is not null && tags.Any(tag => tag == Any || tag == $"\"{version}\"");

    private static string[] Read(StringValues header, string name)
    {
        if (header.Count == 0)
            return [];
        return EntityTagHeaderValue.TryParseStrictList(header.ToArray()!, out IList<EntityTagHeaderValue>? tags)
            ? [.. tags.Select(tag => tag.Tag.ToString())]
            : throw new MeshException(
                MeshErrors.BadCommand,
                $"header {name} is '{Printable.Brief(header.ToString())}'; it must be \"VERSION\" in double quotes, as ETag has it, or *");
    }
}

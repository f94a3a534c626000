using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The preconditions of a request about a document: <c>If-Match</c> and <c>If-None-Match</c> (RFC 9110, section 13).</summary>
/// <remarks>
/// A malformed header is refused, because ignoring it would make the write unconditional. Tags are compared without <c>W/</c>, which proxies add when
/// they compress; the version still identifies the same document.
/// </remarks>
/// <param name="Match">The quoted tags of <c>If-Match</c>, or <c>*</c>.</param>
/// <param name="NoneMatch">Those of <c>If-None-Match</c>.</param>
internal sealed record VersionHeaders(string[] Match, string[] NoneMatch)
{
    private const string Any = "*";

    public bool IsEmpty => Match.Length + NoneMatch.Length == 0;

    /// <summary>The one version that the headers require; empty if the document must not exist; null for any other condition.</summary>
    public string? OnlyVersion => (Match, NoneMatch) switch
    {
        ([{ Length: > 2 } tag], []) => tag[1..^1],
        ([], [Any]) => "",
        _ => null,
    };

    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>: a header cannot be read.</exception>
    public static VersionHeaders Of(HttpRequest request) =>
        new(Read(request.Headers.IfMatch, HeaderNames.IfMatch), Read(request.Headers.IfNoneMatch, HeaderNames.IfNoneMatch));

    /// <summary>Sets the response's <c>ETag</c> to the version.</summary>
    public static void Write(HttpResponse response, string version) => response.Headers.ETag = $"\"{version}\"";

    /// <summary>Whether <c>If-Match</c> is absent or matches the version, which is null for a missing document.</summary>
    public bool Allows(string? version) => Match.Length == 0 || Names(Match, version);

    /// <summary>Whether <c>If-None-Match</c> matches the version, which is null for a missing document.</summary>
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
                $"header {name} is '{Printable.Brief(header.ToString())}'; it must be \"VERSION\" in double quotes, as in the ETag header, or *");
    }
}

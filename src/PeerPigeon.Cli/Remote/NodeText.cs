using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>Formats the fields of a response. Other members have written much of that text, so it is escaped for the terminal.</summary>
internal static class NodeText
{
    public static string Of(string? text) => Printable.Of(text ?? "");

    /// <returns>Null for an empty list.</returns>
    public static string? Join(IReadOnlyCollection<string> texts, string separator = ", ") =>
        texts.Count == 0 ? null : string.Join(separator, texts.Select(Of));

    public static string Tags(IReadOnlyDictionary<string, string> tags) => Of(string.Join(", ", tags.Select(tag => $"{tag.Key}={tag.Value}")));

    /// <summary>The name and the short id of a member.</summary>
    public static string Label(string? id, string? name) => PeerOf(id) is { } peer ? MemberNames.Label(peer, name) : "";

    public static PeerId? PeerOf(string? id) => PeerId.TryParse(id ?? "", out PeerId peer) ? peer : null;

    /// <summary>The problems in a status, apart from one that repeats an entry of its storage losses.</summary>
    public static IEnumerable<PeerProblemBody> OtherProblems(StatusBody status) =>
        status.Problems.Where(problem => !status.StorageLosses.Contains(problem.Detail));
}

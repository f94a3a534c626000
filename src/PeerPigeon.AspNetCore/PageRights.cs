using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>What a web page may do in a room. Whatever is not granted is refused.</summary>
/// <remarks>In a pattern, <c>*</c> matches one token, and a final <c>&gt;</c> matches one or more. An invalid pattern throws.</remarks>
public sealed record PageRights
{
    private const int MaxUserLength = 256;

    /// <summary>The topics to which the page may subscribe. The page's own pattern must lie within one of these.</summary>
    public IReadOnlyList<string> Subscribe { get; init => field = CheckTopics(value); } = [];

    /// <summary>The topics on which the page may publish. A publication also reaches the topic's handlers.</summary>
    public IReadOnlyList<string> Publish { get; init => field = CheckTopics(value); } = [];

    /// <summary>The topics on which the page may send requests.</summary>
    public IReadOnlyList<string> Ask { get; init => field = CheckTopics(value); } = [];

    /// <summary>The names of the documents, maps, sets and counters that the page may watch. Dots and slashes separate their tokens.</summary>
    public IReadOnlyList<string> Watch { get; init => field = [.. value.Select(DocumentPatterns.Check)]; } = [];

    /// <summary>Whether the page may see which users have a page in the room.</summary>
    public bool Presence { get; init; }

    /// <summary>
    /// The user as handlers, other pages and revocations name them, in up to 256 characters. The default is the claim <c>NameIdentifier</c> or
    /// <c>sub</c>, or else the identity's name.
    /// </summary>
    public string? User
    {
        get;
        init => field = value is { Length: > MaxUserLength }
            ? throw new ArgumentException($"User has {value.Length} characters, and the limit is {MaxUserLength}; use an id", nameof(value))
            : value;
    }

    /// <summary>Compares the patterns, which the equality of a record does not.</summary>
    internal bool IsSameAs(PageRights other) =>
        User == other.User
        && Presence == other.Presence
        && IsSame(Subscribe, other.Subscribe)
        && IsSame(Publish, other.Publish)
        && IsSame(Ask, other.Ask)
        && IsSame(Watch, other.Watch);

    // The order of a query's rows can change.
    private static bool IsSame(IEnumerable<string> one, IEnumerable<string> other) => one.ToHashSet(StringComparer.Ordinal).SetEquals(other);

    private static string[] CheckTopics(IEnumerable<string> patterns) => [.. patterns.Select(CheckTopic)];

    private static string CheckTopic(string pattern) =>
        Topics.ValidateInput(pattern, allowsWildcards: true) is { } error ? throw new ArgumentException(error, nameof(pattern)) : pattern;
}

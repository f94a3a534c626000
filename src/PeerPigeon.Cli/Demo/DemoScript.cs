using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Demo;

/// <summary>One of the demo's peers.</summary>
internal sealed record DemoPeer(string Name, NetworkName Home, IPeerPigeonMesh Mesh);

/// <summary>The fixed data of the demo: its peers, their networks and the messages that they send.</summary>
internal static class DemoScript
{
    /// <summary>The peers and their home networks, in display order.</summary>
    public static IReadOnlyList<(string Name, NetworkName Home)> Roles { get; } =
    [
        .. In("gaming", "ada", "bob", "cleo"),
        .. In("work", "dora", "emil", "finn"),
        .. In("family", "gina", "hugo", "ivy"),
        .. In("global", "jo", "kim"),
    ];

    /// <summary>The broadcasts, in order. Every peer sends at least one.</summary>
    public static IReadOnlyList<(string Name, string Line)> Chat { get; } =
    [
        ("ada", "anyone up for a raid tonight?"),
        ("dora", "the release is tagged"),
        ("bob", "in, but not before nine"),
        ("gina", "who picks up grandma?"),
        ("emil", "great, deploying to staging"),
        ("hugo", "me, train arrives at six"),
        ("jo", "hello, world"),
        ("cleo", "bring potions"),
        ("finn", "staging is green"),
        ("ivy", "the cake is in the oven"),
        ("kim", "hello, jo"),
    ];

    /// <summary>The direct messages: one in each network.</summary>
    public static IReadOnlyList<(string From, string To, string Text)> DirectMessages { get; } =
    [
        ("ada", "cleo", "I saved you the good armour"),
        ("finn", "dora", "coffee?"),
        ("ivy", "gina", "it is a surprise cake"),
        ("kim", "jo", "nice to meet you"),
    ];

    /// <summary>The peer that remains when its network empties, and the peers that leave and return.</summary>
    public static (string Last, IReadOnlyList<string> Others) Emptied { get; } = ("gina", ["hugo", "ivy"]);

    /// <summary>The messages exchanged in the global network during the fallback.</summary>
    public static IReadOnlyList<(string Name, string Line)> FallbackChat { get; } =
    [
        ("gina", "they all went out, may I sit with you?"),
        ("jo", "of course, there is cake"),
    ];

    /// <summary>The messages exchanged after the return to the home network.</summary>
    public static IReadOnlyList<(string Name, string Line)> ReturnChat { get; } =
    [
        ("gina", "there you are!"),
        ("ivy", "did you miss us?"),
    ];

    private static IEnumerable<(string Name, NetworkName Home)> In(string network, params IEnumerable<string> names) =>
        names.Select(name => (name, NetworkName.Parse(network)));
}

namespace PeerPigeon.Actors.Tests;

/// <summary>Enforces the layers of <c>PeerPigeon.Actors</c> (docs/architecture.md).</summary>
public sealed class LayerTests
{
    [Fact]
    public void No_reference_points_up_and_the_features_form_no_cycle()
    {
        string[] violations = ViolationsIn(ActorsSources.Read());

        Assert.True(violations.Length == 0, string.Join('\n', violations));
    }

    [Fact]
    public void Check_finds_planted_references()
    {
        Dictionary<string, string> sources = new(StringComparer.Ordinal)
        {
            ["Routing/Api/SendOptions.cs"] = "using Gossip; class SendOptions { Relay? relay; }",
            ["Legacy/LegacyDocumentCopies.cs"] = "class Copies { Queue? queue; }",
            ["Common/Runtime/Clock.cs"] = "class Clock { int Store { get; } int Now => Store + 1.Twice(); } static partial class LinkProtocol { }",
            ["Routing/Gossip/Relay.cs"] = "namespace Gossip; class Relay { Copies? copies; Transfer.Part? part; }",
            ["Links/Link.cs"] = "using static LinkProtocol; class Link { object Sent => new Put(); }",
            ["Documents/Store.cs"] = "class Store { Queue? queue; } static partial class LinkProtocol { public record Put; }",
            ["Durable/Queue.cs"] = "class Queue { Topic? topic; Clock? clock; }",
            ["Messaging/Topic.cs"] = "class Topic { Store? store; } static class Numbers { public static int Twice(this int n) => n; }",
            ["Files/Transfer.cs"] = "class Transfer { Store? store; public record Part; }",
        };

        Assert.Equal(
            [
                "Common/Runtime/Clock.cs uses Numbers of a higher layer",
                "Documents/Store.cs uses Queue in a cycle of features",
                "Durable/Queue.cs uses Topic in a cycle of features",
                "Legacy/LegacyDocumentCopies.cs uses Queue in a cycle of features",
                "Links/Link.cs uses Put of a higher layer",
                "Messaging/Topic.cs uses Store in a cycle of features",
                "Routing/Api/SendOptions.cs uses Relay of a higher layer",
                "Routing/Gossip/Relay.cs uses Copies of a higher layer",
                "Routing/Gossip/Relay.cs uses Part of a higher layer",
            ],
            ViolationsIn(sources));
    }

    private static string[] ViolationsIn(Dictionary<string, string> sources)
    {
        Dictionary<string, Component> components = sources.Keys.ToDictionary(path => path, Component.Of, StringComparer.Ordinal);
        SourceReference[] found = SourceReferences.Find(sources, (from, to) => PointsUp(from, to) || CrossesFeatures(from, to));
        SourceReference[] crossing = [.. found.Where(use => CrossesFeatures(use.From, use.To))];
        ILookup<Component, Component> uses = crossing.ToLookup(use => components[use.From], use => components[use.To]);
        IEnumerable<string> upward = found.Except(crossing).Select(use => $"{use.From} uses {use.Type} of a higher layer");
        IEnumerable<string> cyclic = crossing
            .Where(use => Reaches(components[use.To], components[use.From], []))
            .Select(use => $"{use.From} uses {use.Type} in a cycle of features");
        return [.. upward.Concat(cyclic).Order(StringComparer.Ordinal)];

        bool PointsUp(string from, string to) => components[to].Layer > components[from].Layer;

        bool CrossesFeatures(string from, string to) => components[from].Layer == components[to].Layer && components[from] != components[to];

        bool Reaches(Component from, Component to, HashSet<Component> visited) =>
            from == to || (visited.Add(from) && uses[from].Any(next => Reaches(next, to, visited)));
    }
}

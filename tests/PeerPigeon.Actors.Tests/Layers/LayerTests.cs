namespace PeerPigeon.Actors.Tests;

/// <summary>Enforces the layers of <c>PeerPigeon.Actors/Internal</c> (docs/architecture.md).</summary>
public sealed class LayerTests
{
    private const string Features = "Features";

    private static readonly string[] Layers = ["Base", "Overlay", "Transport", Features, "Composition"];

    private static readonly string Root = Path.Combine(Repository.Root, "src", "PeerPigeon.Actors", "Internal");

    [Fact]
    public void No_reference_points_up_and_the_features_form_no_cycle()
    {
        Dictionary<string, string> sources = Directory.EnumerateFiles(Root, "*.cs", SearchOption.AllDirectories)
            .ToDictionary(file => Path.GetRelativePath(Root, file).Replace('\\', '/'), File.ReadAllText, StringComparer.Ordinal);
        Assert.Equal(Layers.Order(StringComparer.Ordinal), sources.Keys.Select(path => path.Split('/')[0]).Distinct().Order(StringComparer.Ordinal));

        string[] violations = ViolationsIn(sources);

        Assert.True(violations.Length == 0, string.Join('\n', violations));
    }

    [Fact]
    public void Check_finds_planted_references()
    {
        Dictionary<string, string> sources = new(StringComparer.Ordinal)
        {
            ["Base/Runtime/Clock.cs"] = "class Clock { int Store { get; } int Now => Store + 1.Twice(); } static partial class LinkProtocol { }",
            ["Overlay/Links/Link.cs"] = "using static LinkProtocol; class Link { object Sent => new Put(); }",
            ["Features/Documents/Store.cs"] = "class Store { Queue? queue; } static partial class LinkProtocol { public record Put; }",
            ["Features/Durable/Queue.cs"] = "class Queue { Topic? topic; Clock? clock; }",
            ["Features/Messaging/Topic.cs"] = "class Topic { Store? store; } static class Numbers { public static int Twice(this int n) => n; }",
            ["Features/Files/Transfer.cs"] = "class Transfer { Store? store; }",
        };

        Assert.Equal(
            [
                "Base/Runtime/Clock.cs uses Numbers of a higher layer",
                "Features/Documents/Store.cs uses Queue in a cycle of features",
                "Features/Durable/Queue.cs uses Topic in a cycle of features",
                "Features/Messaging/Topic.cs uses Store in a cycle of features",
                "Overlay/Links/Link.cs uses Put of a higher layer",
            ],
            ViolationsIn(sources));
    }

    private static string[] ViolationsIn(Dictionary<string, string> sources)
    {
        ILookup<bool, SourceReference> found = SourceReferences.Find(sources, (from, to) => PointsUp(from, to) || CrossesFeatures(from, to))
            .ToLookup(reference => PointsUp(reference.From, reference.To));
        ILookup<string, string> uses = found[false].ToLookup(use => FolderOf(use.From), use => FolderOf(use.To), StringComparer.Ordinal);
        return
        [
            .. found[true].Select(use => $"{use.From} uses {use.Type} of a higher layer")
                .Concat(found[false].Where(use => Reaches(FolderOf(use.To), FolderOf(use.From), []))
                    .Select(use => $"{use.From} uses {use.Type} in a cycle of features"))
                .Order(StringComparer.Ordinal),
        ];

        bool Reaches(string from, string to, HashSet<string> visited) =>
            from == to || (visited.Add(from) && uses[from].Any(next => Reaches(next, to, visited)));
    }

    private static bool PointsUp(string from, string to) => Array.IndexOf(Layers, LayerOf(to)) > Array.IndexOf(Layers, LayerOf(from));

    private static bool CrossesFeatures(string from, string to) =>
        (LayerOf(from), LayerOf(to)) is (Features, Features) && FolderOf(from) != FolderOf(to);

    private static string LayerOf(string path) => path.Split('/')[0];

    private static string FolderOf(string path) => path.Split('/')[1];
}

using Akka.Actor;

namespace PeerPigeon.Actors.Tests;

public sealed class NamespaceTests
{
    private const string Root = "PeerPigeon.Actors";

    // Akka.NET's loggers use the full name of an actor, or of one of these, as the category. Users filter by that name.
    private static readonly Type[] OtherLogCategories = [typeof(MeshHost), typeof(SharedSockets), typeof(UnknownSettings)];

    [Fact]
    public void Root_namespace_has_the_public_types_and_the_log_categories()
    {
        Type[] types = [.. typeof(MeshHost).Assembly.GetTypes().Where(IsDeclaredInProject)];

        Assert.NotEmpty(types);
        Assert.All(types.Where(type => type.IsPublic || IsLogCategory(type)), type => Assert.Equal(Root, type.Namespace));
    }

    [Fact]
    public void Other_namespaces_are_named_after_their_top_folder()
    {
        IEnumerable<string> misplaced = ActorsSources.Read()
            .Where(file => !Declares(file.Value, Root) && !Declares(file.Value, NamespaceOf(file.Key)))
            .Select(file => file.Key);

        // It must be in the global namespace.
        Assert.Equal(["Hosting/AddAkkaExtensions.cs"], misplaced);
    }

    private static bool IsDeclaredInProject(Type type) => !type.IsNested && type.Namespace?.StartsWith(Root, StringComparison.Ordinal) == true;

    private static bool IsLogCategory(Type type) => type.IsAssignableTo(typeof(ActorBase)) || OtherLogCategories.Contains(type);

    private static bool Declares(string source, string name) => source.Contains($"namespace {name};", StringComparison.Ordinal);

    private static string NamespaceOf(string path) => $"{Root}.{path.Split('/')[0]}";
}

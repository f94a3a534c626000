namespace PeerPigeon.Actors.Tests;

internal static class ActorsSources
{
    private const string Project = "src/PeerPigeon.Actors";

    /// <summary>The text of each C# file, by its path in the project with forward slashes.</summary>
    public static Dictionary<string, string> Read() => Repository.SourcesOf(Project)
        .ToDictionary(file => Path.GetRelativePath(Repository.PathOf(Project), file).Replace('\\', '/'), File.ReadAllText, StringComparer.Ordinal);
}

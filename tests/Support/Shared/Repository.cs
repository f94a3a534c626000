namespace PeerPigeon.Tests;

/// <summary>Files of the repository that the tests run in.</summary>
internal static class Repository
{
    public static string Root { get; } = Find();

    /// <summary>All Markdown files, relative to the root and with forward slashes.</summary>
    public static IReadOnlyList<string> Pages { get; } =
        [.. PagesIn(new(Root)).Select(file => Path.GetRelativePath(Root, file.FullName).Replace('\\', '/')).Order(StringComparer.Ordinal)];

    public static string PathOf(string name) => Path.Combine(Root, name);

    public static string[] LinesOf(string name) => File.ReadAllLines(PathOf(name));

    /// <summary>The C# files of a project, without those that a build generates.</summary>
    public static IEnumerable<string> SourcesOf(string project) => Directory.GetFiles(PathOf(project), "*.cs", SearchOption.AllDirectories)
        .Where(path => !Path.GetRelativePath(Root, path).Split(Path.DirectorySeparatorChar).Any(folder => folder is "obj" or "bin"));

    private static IEnumerable<FileInfo> PagesIn(DirectoryInfo directory) => directory.EnumerateFiles("*.md").Concat(directory.EnumerateDirectories()
        .Where(child => child.Name is not (['.', ..] or "bin" or "obj" or "artifacts" or "node_modules" or "TestResults"))
        .SelectMany(PagesIn));

    private static string Find()
    {
        DirectoryInfo? at = new(AppContext.BaseDirectory);
        while (at is not null && !File.Exists(Path.Combine(at.FullName, "PeerPigeon.Actors.sln")))
            at = at.Parent;
        return at?.FullName
            ?? throw new InvalidOperationException($"no PeerPigeon.Actors.sln above {AppContext.BaseDirectory}; run the tests inside the repository");
    }
}

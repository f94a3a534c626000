using System.IO.Enumeration;
using System.Text;

namespace PeerPigeon.Actors.Common;

/// <summary>Keeps the keys in a state directory out of git, and finds the cases in which git or a build could still copy them.</summary>
internal static class StateExclusion
{
    public const string GitIgnoreName = ".gitignore";

    private const string Everything = "*";

    // The same files as in build/StateDirectories.targets, and the subdirectories of a restore.
    private static readonly string[] StatePatterns =
    [
        "/peer.json", "/encryption.json", "/preferences.json", "/network.json", "/members.json", "/lan.json", "/*.json.new", "/*.damaged-*",
        "/records.db*", "/documents.db*", "/roster.log*", "/recovery.key*", "/recovery.pending*", "/history", "/lock",
        "/before-restore-*/", "/restore.*/",
    ];

    /// <summary>Whether the application was built with the package's targets, which exclude state directories.</summary>
    public static bool IsExcludedFromBuild => AppContext.TryGetSwitch("PeerPigeon.BuildExcludesState", out bool isSet) && isSet;

    /// <summary>Whether a peer or a restore creates a file or subdirectory of this name.</summary>
    public static bool IsStateEntry(string name) =>
        name == GitIgnoreName || StatePatterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern.AsSpan().Trim('/'), name));

    /// <summary>Writes a <c>.gitignore</c> unless there is one. The caller holds the directory's lock.</summary>
    public static void AddGitIgnore(string directory)
    {
        string file = Path.Combine(directory, GitIgnoreName);
        if (Path.Exists(file))
            return;
        try
        {
            // A directory with content may also hold files of the application.
            bool isNew = Directory.EnumerateFileSystemEntries(directory).All(entry => Path.GetFileName(entry) == PeerState.LockFileName);
            string patterns = isNew ? Everything : string.Join('\n', StatePatterns);
            StateFiles.Write(file, Encoding.UTF8.GetBytes($"# PeerPigeon keeps private keys here.\n{patterns}\n"), replace: false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full disk must not prevent the start. FindMissingGitPatterns reports the missing file, and the next start tries again.
        }
    }

    /// <summary>The lines that the directory's own <c>.gitignore</c> lacks; none if the directory is outside a git working tree.</summary>
    public static IReadOnlyList<string> FindMissingGitPatterns(string directory)
    {
        if (!SelfAndAncestors(directory).Any(folder => Path.Exists(Path.Combine(folder.FullName, ".git"))))
            return [];
        try
        {
            HashSet<string> present = [.. File.ReadLines(Path.Combine(directory, GitIgnoreName)).Select(Normalize)];
            return present.Contains(Everything) ? [] : [.. StatePatterns.Where(pattern => !present.Contains(Normalize(pattern)))];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return StatePatterns;
        }
    }

    /// <summary>The project file whose default items include the directory; null if there is none.</summary>
    public static string? FindEnclosingProject(string directory) => SelfAndAncestors(directory)
        .TakeWhile(folder => folder.Name is not ("bin" or "obj" or ['.', ..]))
        .Select(FindProjectIn)
        .FirstOrDefault(project => project is not null);

    private static string Normalize(string pattern) => pattern.TrimEnd().TrimStart('/');

    private static string? FindProjectIn(DirectoryInfo folder)
    {
        try
        {
            return folder.EnumerateFiles("*proj").FirstOrDefault(file => file.Extension is ".csproj" or ".fsproj" or ".vbproj")?.FullName;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A service account often cannot list the parents of its directory.
            return null;
        }
    }

    private static IEnumerable<DirectoryInfo> SelfAndAncestors(string directory)
    {
        for (DirectoryInfo? folder = new(directory); folder is not null; folder = folder.Parent)
            yield return folder;
    }
}

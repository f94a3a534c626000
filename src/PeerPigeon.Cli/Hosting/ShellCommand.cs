using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// Builds the shell command that starts this program, for use in hints: <c>pigeon</c> if it is on the PATH, otherwise its file path.
/// </summary>
internal static class ShellCommand
{
    /// <summary>The command for the current process.</summary>
    public static string Program { get; } = Of(
        Environment.ProcessPath, Path.Combine(AppContext.BaseDirectory, "pigeon.dll"), WorkingDirectory.Find(),
        Environment.GetEnvironmentVariable("PATH"));

    /// <param name="process">The file that runs: the program, or <c>dotnet</c>.</param>
    /// <param name="assembly">What <c>dotnet</c> runs.</param>
    /// <param name="directory">The working directory, or null if it no longer exists.</param>
    /// <param name="searched">The variable PATH.</param>
    internal static string Of(string? process, string assembly, string? directory, string? searched)
    {
        if (process is null)
            return "pigeon";
        string name = Path.GetFileName(process);
        string shown = IsFound(process, name, searched) ? Path.GetFileNameWithoutExtension(name) : Shown(process, directory);
        return Path.GetFileNameWithoutExtension(name).Equals("dotnet", StringComparison.OrdinalIgnoreCase)
            ? $"{shown} {Shown(assembly, directory)}"
            : shown;
    }

    // The shell uses the first match on the PATH.
    private static bool IsFound(string process, string name, string? searched) =>
        (searched ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(directory => Path.Combine(directory, name))
            .FirstOrDefault(File.Exists) is { } first
        && Path.GetFullPath(Target(first)) == Path.GetFullPath(Target(process));

    private static string Target(string file) => File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName ?? file;

    /// <summary>Quotes an argument for the shell if needed. Some shells treat brackets as a glob.</summary>
    public static string Quoted(string argument) =>
        argument.All(c => char.IsLetterOrDigit(c) || c is '/' or '.' or '-' or '_' or ':' or '+' || c == Path.DirectorySeparatorChar) ? argument
        : OperatingSystem.IsWindows() ? $"\"{argument}\""
        : $"'{argument.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static string Shown(string file, string? directory)
    {
        string near = directory is null ? file : Path.GetRelativePath(directory, file);
        string path = near.StartsWith("..", StringComparison.Ordinal) || Path.IsPathRooted(near) ? file
            : near.Contains(Path.DirectorySeparatorChar, StringComparison.Ordinal) ? near
            : Path.Combine(".", near);
        return Quoted(path);
    }
}

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// Finds programs in <c>PATH</c>. Given a bare name, <see cref="System.Diagnostics.Process"/> prefers the working directory on every platform, and
/// that may hold files from other members.
/// </summary>
internal static class InstalledProgram
{
    /// <summary>The absolute path of a program; null if it is not installed.</summary>
    /// <param name="name">Its name, without an extension.</param>
    /// <param name="searchPath">The directories to search, of which relative ones are ignored; null for <c>PATH</c>.</param>
    public static string? Find(string name, string? searchPath = null) =>
        (searchPath ?? Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Where(Path.IsPathFullyQualified)
        .Select(directory => Path.Combine(directory, OperatingSystem.IsWindows() ? $"{name}.exe" : name))
        .FirstOrDefault(File.Exists);

    /// <summary>The absolute path of a program.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">It is not installed. Starting a missing program throws the same type.</exception>
    public static string PathOf(string name) =>
        Find(name) ?? throw new System.ComponentModel.Win32Exception(error: 2, $"'{name}' was not found in PATH");
}

namespace PeerPigeon.Transport;

/// <summary>Reads paths that no shell has expanded, such as those in configuration files, after <c>--option=</c>, or on Windows.</summary>
internal static class UserPath
{
    /// <summary>Replaces a leading <c>~</c> with the home directory, unless the path exists as it is written.</summary>
    public static string Of(string path) => Path.Exists(path) ? path : ExpandHome(path);

    /// <summary>Replaces a leading <c>~</c> with the home directory, if the user has one.</summary>
    public static string ExpandHome(string path) =>
        path is "~" or ['~', '/' or '\\', ..]
        && Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) is { Length: > 0 } home
            ? Path.Join(home, path.AsSpan(1).TrimStart(@"/\"))
            : path;

    /// <summary>Returns why a new directory at this path would be a mistake, or null.</summary>
    public static string? ValidateDirectory(string path) =>
        string.IsNullOrWhiteSpace(path) ? "is empty; specify a directory"
        : path.Contains('\0') ? "contains a null character; remove it"
        : BeginsWithVariable(path) && !Directory.Exists(path) ? $"'{path}' begins with a variable, which is not expanded here; write its value"
        : null;

    private static bool BeginsWithVariable(string path) => path.Split('/', '\\')[0] is ['$', _, ..] or ['%', _, .., '%'];
}

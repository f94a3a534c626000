namespace PeerPigeon.Lab;

/// <summary>The temporary directory with the data, state and settings of a lab's processes. It holds keys, so only its owner can enter it.</summary>
internal sealed class LabDirectory : IDisposable
{
    private bool _isKept;

    /// <summary>The full path. The directory is created with mode 0700, or on Windows inside the user's profile.</summary>
    public string Path { get; } = Directory.CreateTempSubdirectory("pigeon-lab-").FullName;

    /// <summary>Leaves the directory in place after the lab, if a process or a command had a directory in it.</summary>
    /// <returns>Its path; null if there is nothing to keep.</returns>
    public string? Keep()
    {
        _isKept = Directory.Exists(Path) && Directory.EnumerateDirectories(Path).Any();
        if (!_isKept)
            return null;

        // A program may have opened it to another user, such as that of a database.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return Path;
    }

    public void Dispose()
    {
        if (_isKept)
            return;
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // A program's read-only files must not cost the lab its result.
            Console.Error.WriteLine(Printable.Of($"pigeon lab: {Path} cannot be removed: {refused.Message}"));
        }
    }
}

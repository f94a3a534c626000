using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors;

/// <summary>Reads and writes state files. Writes are atomic, even across a crash or power loss, and only the file's owner can read it.</summary>
internal static class StateFiles
{
    /// <summary>The maximum size of a state file; a larger file was not written by this library.</summary>
    public const int MaxBytes = 262_144;

    private const int MaxSetAside = 1000;

    /// <summary>Writes and flushes a temporary file, then renames it, so that readers see either the old or the new content.</summary>
    /// <param name="file">The file.</param>
    /// <param name="content">The complete new content.</param>
    /// <param name="replace">Whether to overwrite an existing file.</param>
    public static void Write(string file, ReadOnlySpan<byte> content, bool replace)
    {
        string tempFile = file + ".new";
        // A temporary file left by a crash may have another owner or other permissions.
        File.Delete(tempFile);
        using (FileStream stream = PrivateFiles.Create(tempFile, FileMode.CreateNew))
        {
            stream.Write(content);
            stream.Flush(flushToDisk: true);
        }

        PrivateFiles.Move(tempFile, file, replace);
        FlushDirectory(Path.GetDirectoryName(file)!);
    }

    /// <summary>Reads a whole state file.</summary>
    /// <exception cref="FormatException">The file exceeds <see cref="MaxBytes"/>.</exception>
    public static byte[] Read(string file) => new FileInfo(file).Length <= MaxBytes
        ? File.ReadAllBytes(file)
        : throw new FormatException($"it has more than {MaxBytes} bytes");

    /// <summary>Renames a damaged file to an unused name, to make room for a new one.</summary>
    /// <returns>The new name.</returns>
    public static string SetAside(string file)
    {
        for (var n = 1; n <= MaxSetAside; n++)
        {
            string aside = $"{file}.damaged-{n}";
            if (Path.Exists(aside))
                continue;
            PrivateFiles.Move(file, aside);
            FlushDirectory(Path.GetDirectoryName(file)!);
            return aside;
        }

        throw new IOException($"'{file}' is damaged, and {MaxSetAside} damaged copies already exist; move them away");
    }

    // A rename is durable only once the directory is flushed, and .NET cannot open directories.
    private static void FlushDirectory(string directory)
    {
        if (OperatingSystem.IsWindows())
            return;
        using var handle = new SafeFileHandle(OpenReadOnly(directory, 0), ownsHandle: true);
        if (!handle.IsInvalid)
            RandomAccess.FlushToDisk(handle);
    }

    [DllImport("libc", EntryPoint = "open", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int OpenReadOnly([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);
}

using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Reads and writes state files. Writes are atomic, even across a crash or power loss, and only the file's owner can read it.</summary>
internal static class StateFiles
{
    /// <summary>The maximum size of a state file; a larger file was not written by this library.</summary>
    public const int MaxBytes = 262_144;

    /// <summary>Writes a whole state file. Unless <paramref name="replace"/> is set, it must not exist.</summary>
    public static void Write(string file, ReadOnlySpan<byte> content, bool replace) => PrivateFiles.WriteAtomically(file, content, replace);

    /// <summary>Reads a whole state file.</summary>
    /// <exception cref="FormatException">The file exceeds <see cref="MaxBytes"/>.</exception>
    public static byte[] Read(string file) => new FileInfo(file).Length <= MaxBytes
        ? File.ReadAllBytes(file)
        : throw new FormatException($"it has more than {MaxBytes} bytes");

    /// <summary>The first of <c>PATH-1</c>, <c>PATH-2</c> and so on that does not exist.</summary>
    public static string FreeName(string path) => Enumerable.Range(1, int.MaxValue).Select(n => $"{path}-{n}").First(name => !Path.Exists(name));

    /// <summary>Renames a damaged file to an unused name, to make room for a new one.</summary>
    /// <returns>The new name.</returns>
    public static string SetAside(string file)
    {
        string aside = FreeName($"{file}.damaged");
        PrivateFiles.Move(file, aside);
        PrivateFiles.FlushDirectoryOf(file);
        return aside;
    }
}

using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// SQLite's library, where the program is one file: it is loaded out of the program, since a service may have no place to unpack it to.
/// </summary>
internal static class SqliteLibrary
{
    /// <summary>The resource; the project file puts it in.</summary>
    private const string Resource = "libe_sqlite3";

    private static readonly Lazy<nint> Loaded = new(Load);

    /// <summary>Answers whoever finds no such library beside the program or in the system.</summary>
    public static void Offer() =>
        AssemblyLoadContext.Default.ResolvingUnmanagedDll += static (_, name) => name is "e_sqlite3" or Resource ? Loaded.Value : 0;

    private static nint Load()
    {
        using Stream? library = Assembly.GetExecutingAssembly().GetManifestResourceStream(Resource);
        if (library is null)
            return 0;
        return Platform.UsesLinuxFeatures && TryFromMemory(library, out nint handle) ? handle : FromTemporaryFile(library);
    }

    private static bool TryFromMemory(Stream library, out nint handle)
    {
        handle = 0;
        using SafeFileHandle memory = new(CreateMemoryFile("libe_sqlite3\0"u8.ToArray(), flags: 0), ownsHandle: true);
        if (memory.IsInvalid)
            return false;
        using FileStream file = new(memory, FileAccess.Write, bufferSize: 0);
        library.CopyTo(file);
        return NativeLibrary.TryLoad($"/proc/self/fd/{memory.DangerousGetHandle()}", out handle);
    }

    private static nint FromTemporaryFile(Stream library)
    {
        library.Position = 0;
        string path = Path.Combine(Path.GetTempPath(), $"pigeon-{Guid.NewGuid():n}");
        try
        {
            using (FileStream file = new(path, FileMode.CreateNew, FileAccess.Write))
                library.CopyTo(file);
            return NativeLibrary.Load(path);
        }
        finally
        {
            File.Delete(path);      // what is loaded stays
        }
    }

    // memfd_create(2): a file that lives as long as somebody has it open.
    [DllImport("libc", EntryPoint = "memfd_create")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int CreateMemoryFile(byte[] name, uint flags);
}

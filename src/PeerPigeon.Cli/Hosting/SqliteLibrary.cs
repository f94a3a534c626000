using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// Loads the native SQLite library from an embedded resource in single-file builds, because a service may have no writable directory to extract it
/// to.
/// </summary>
internal static class SqliteLibrary
{
    /// <summary>The name of the resource, which the project file embeds.</summary>
    private const string Resource = "libe_sqlite3";

    private static readonly Lazy<nint> Loaded = new(Load);

    /// <summary>Registers a resolver that is used if the library is not found next to the program or on the system.</summary>
    public static void RegisterResolver() =>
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
            File.Delete(path);      // the library stays loaded
        }
    }

    // memfd_create(2): an anonymous file that exists while it is open.
    [DllImport("libc", EntryPoint = "memfd_create")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int CreateMemoryFile(byte[] name, uint flags);
}

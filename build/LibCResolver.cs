using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace PeerPigeon;

/// <summary>
/// Binds this assembly's imports from "libc" to the C library that the process has already loaded. A search by that name would include the working
/// directory on macOS.
/// </summary>
file static class LibCResolver
{
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "It affects only this assembly, and must precede its first import.")]
    internal static void Register() => NativeLibrary.SetDllImportResolver(
        typeof(LibCResolver).Assembly, static (name, _, _) => name == "libc" ? NativeLibrary.GetMainProgramHandle() : 0);
}

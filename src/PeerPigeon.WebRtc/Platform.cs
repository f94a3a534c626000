using System.Runtime.InteropServices;
using System.Runtime.Versioning;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace PeerPigeon.WebRtc;

/// <summary>Selects between the code that only Linux can run and the portable code that Windows and macOS run.</summary>
internal static class Platform
{
    /// <summary>Set this environment variable to 1 to run the portable code on Linux too.</summary>
    public const string PortableVariable = "PEERPIGEON_PORTABLE";

    /// <summary>Whether <see cref="PortableVariable"/> turns off direct calls of OpenSSL, batched sockets and <c>/proc</c>.</summary>
    public static bool IsPortableForced { get; } = Environment.GetEnvironmentVariable(PortableVariable) is "1" or "true";

    /// <summary>Whether Linux system calls and <c>/proc</c> may be used.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool UsesLinuxFeatures { get; } = OperatingSystem.IsLinux() && !IsPortableForced;
}

using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace PeerPigeon.Cli.Shell;

/// <summary>The standard handles and the console of Windows.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsConsole
{
    public const int Output = -11;      // STD_OUTPUT_HANDLE
    public const int Error = -12;       // STD_ERROR_HANDLE

    private const uint EscapeSequences = 0x1 | 0x4;     // ENABLE_PROCESSED_OUTPUT, ENABLE_VIRTUAL_TERMINAL_PROCESSING

    /// <summary>The encoding of the console's streams after <see cref="UseUnicode"/>.</summary>
    public static Encoding Utf16 { get; } = new UnicodeEncoding(bigEndian: false, byteOrderMark: false);

    /// <summary>Makes .NET use the console's UTF-16 functions. The code page, which the shell shares, stays as it is.</summary>
    public static void UseUnicode() => Console.InputEncoding = Console.OutputEncoding = Utf16;

    /// <summary>Turns on escape sequences for a standard handle.</summary>
    /// <returns>False for a console that cannot interpret them. True also if the handle is not a console.</returns>
    public static bool EnableEscapeSequences(int stream)
    {
        nint handle = GetStdHandle(stream);
        return !GetConsoleMode(handle, out uint mode) || SetConsoleMode(handle, mode | EscapeSequences);
    }

    /// <summary>Redirected standard output, as a stream that reports a closed pipe.</summary>
    public static Stream OpenRedirectedOutput()
    {
        nint handle = GetStdHandle(Output);
        return handle is 0 or -1 ? Stream.Null : new WindowsOutputStream((ReadOnlySpan<byte> bytes, out int written) =>
            WriteFile(handle, in bytes[0], bytes.Length, out written, overlapped: 0) ? 0 : Marshal.GetLastPInvokeError());
    }

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint GetStdHandle(int stream);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool GetConsoleMode(nint handle, out uint mode);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool SetConsoleMode(nint handle, uint mode);

    [DllImport("kernel32.dll", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool WriteFile(nint handle, in byte bytes, int count, out int written, nint overlapped);
}

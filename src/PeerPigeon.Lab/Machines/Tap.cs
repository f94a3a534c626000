using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Lab.Machines;

/// <summary>A Linux TAP device: a network interface whose frames this process reads and writes. Closing the handle removes it.</summary>
internal static class Tap
{
    private const nuint SetInterface = 0x400454ca;                  // TUNSETIFF
    private const short EthernetFramesOnly = 0x0002 | 0x1000;       // IFF_TAP | IFF_NO_PI
    private const int RequestLength = 40, NameLength = 16;          // struct ifreq

    /// <exception cref="LabException">Permission is denied, or the kernel has no TAP support.</exception>
    public static SafeFileHandle Create(string name)
    {
        byte[] request = new byte[RequestLength];
        Encoding.ASCII.GetBytes(name, request.AsSpan(0, NameLength - 1));
        BitConverter.TryWriteBytes(request.AsSpan(NameLength), EthernetFramesOnly);
        try
        {
            SafeFileHandle file = File.OpenHandle("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            return Control(file, SetInterface, request) == 0 ? file : throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException or Win32Exception)
        {
            throw new LabException($"cannot create a TAP device with /dev/net/tun: {refused.Message}");
        }
    }

    /// <summary>Waits for the next frame.</summary>
    /// <returns>Its length; null: the interface is gone.</returns>
    public static int? Read(SafeFileHandle tap, byte[] frame) => Read(tap, frame, (nuint)frame.Length) is > 0 and var length ? (int)length : null;

    /// <summary>Writes a frame. It is dropped if the interface is down or gone.</summary>
    public static void Write(SafeFileHandle tap, byte[] frame) => _ = Write(tap, frame, (nuint)frame.Length);

    [DllImport("libc", EntryPoint = "read")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Read(SafeFileHandle file, byte[] buffer, nuint length);

    [DllImport("libc", EntryPoint = "write")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Write(SafeFileHandle file, byte[] buffer, nuint length);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(SafeFileHandle file, nuint request, byte[] argument);
}

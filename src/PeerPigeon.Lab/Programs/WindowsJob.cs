using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Lab.Programs;

/// <summary>A job object. Windows kills its processes and their descendants when the handle closes, which it also does if the lab dies.</summary>
internal sealed class WindowsJob() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
{
    // JOBOBJECT_EXTENDED_LIMIT_INFORMATION, of which only BasicLimitInformation.LimitFlags is set.
    private const int ExtendedLimitInformation = 9, LimitFlagsOffset = 16, KillOnJobClose = 0x2000;

    /// <exception cref="Win32Exception">Windows refused.</exception>
    public static WindowsJob Of(Process process)
    {
        var limits = new byte[Environment.Is64BitProcess ? 144 : 112];
        BitConverter.TryWriteBytes(limits.AsSpan(LimitFlagsOffset), KillOnJobClose);
        WindowsJob job = CreateJobObjectW(0, 0);
        if (!job.IsInvalid && SetInformationJobObject(job, ExtendedLimitInformation, limits, limits.Length)
            && AssignProcessToJobObject(job, process.SafeHandle))
            return job;
        using (job)
            throw new Win32Exception();
    }

    protected override bool ReleaseHandle() => CloseHandle(handle);

    [DllImport("kernel32.dll", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern WindowsJob CreateJobObjectW(nint attributes, nint name);

    [DllImport("kernel32.dll", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool SetInformationJobObject(WindowsJob job, int informationClass, byte[] information, int length);

    [DllImport("kernel32.dll", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool AssignProcessToJobObject(WindowsJob job, SafeProcessHandle process);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool CloseHandle(nint handle);
}

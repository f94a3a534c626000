using System.ComponentModel;
using System.Diagnostics;

namespace PeerPigeon.Storage.Tests;

/// <summary>A theory that mounts a small volume of its own. It is skipped where user namespaces are not permitted.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class VolumeTheoryAttribute : TheoryAttribute
{
    public VolumeTheoryAttribute() => Skip = CanMount() ? null : "mounting a volume needs Linux with user namespaces";

    private static bool CanMount()
    {
        try
        {
            using Process probe = Process.Start(new ProcessStartInfo("unshare", ["-rm", "mount", "-t", "tmpfs", "tmpfs", Path.GetTempPath()])
            {
                UseShellExecute = false, RedirectStandardError = true,
            })!;
            probe.WaitForExit();
            return probe.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}

namespace PeerPigeon.Cli.Tests.Processes;

/// <summary>A test that needs <c>/proc</c>, directly or in the program. Skipped on other systems.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LinuxFactAttribute : FactAttribute
{
    public LinuxFactAttribute()
    {
        if (!OperatingSystem.IsLinux())
            Skip = "only Linux has /proc";
    }
}

namespace PeerPigeon.Tests;

/// <summary>Why a test cannot run on this operating system; null if it can.</summary>
internal static class SkipReason
{
    public static string? UnlessLinux(string need) => OperatingSystem.IsLinux() ? null : $"needs Linux: {need}";

    public static string? UnlessUnix(string need) => OperatingSystem.IsWindows() ? $"needs Linux or macOS: {need}" : null;

    public static string? UnlessWindows(string need) => OperatingSystem.IsWindows() ? null : $"needs Windows: {need}";
}

/// <summary>A test that runs only on Linux.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LinuxFactAttribute : FactAttribute
{
    /// <param name="need">What the test uses, for the skip reason.</param>
    public LinuxFactAttribute(string need) => Skip = SkipReason.UnlessLinux(need);
}

/// <summary>A theory that runs only on Linux.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LinuxTheoryAttribute : TheoryAttribute
{
    /// <param name="need">What the test uses, for the skip reason.</param>
    public LinuxTheoryAttribute(string need) => Skip = SkipReason.UnlessLinux(need);
}

/// <summary>A test that is skipped on Windows.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class UnixFactAttribute : FactAttribute
{
    /// <param name="need">What the test uses, for the skip reason.</param>
    public UnixFactAttribute(string need) => Skip = SkipReason.UnlessUnix(need);
}

/// <summary>A theory that is skipped on Windows.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class UnixTheoryAttribute : TheoryAttribute
{
    /// <param name="need">What the test uses, for the skip reason.</param>
    public UnixTheoryAttribute(string need) => Skip = SkipReason.UnlessUnix(need);
}

/// <summary>A test that runs only on Windows.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class WindowsFactAttribute : FactAttribute
{
    /// <param name="need">What the test uses, for the skip reason.</param>
    public WindowsFactAttribute(string need) => Skip = SkipReason.UnlessWindows(need);
}

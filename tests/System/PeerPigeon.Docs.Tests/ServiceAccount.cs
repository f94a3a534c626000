using System.Diagnostics;

namespace PeerPigeon.Docs.Tests;

/// <summary>An account that owns state directories while root runs the commands, as with the sample for systemd.</summary>
internal static class ServiceAccount
{
    private const string Id = "1654";

    /// <summary>Whether this process can give files away. Root in a namespace with a single user cannot.</summary>
    public static bool IsAvailable { get; } =
        OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess && File.ReadAllText("/proc/self/uid_map").TrimEnd().Split(' ')[^1] != "1";

    /// <summary>Gives a file, a directory or a link itself to the account.</summary>
    public static void Give(string path)
    {
        if (IsAvailable)
            Run("chown", "-h", $"{Id}:{Id}", path);
    }

    public static void AssertOwnsAll(string directory)
    {
        if (IsAvailable)
            Assert.Equal("", Run("find", directory, "!", "-uid", Id));
    }

    private static string Run(string program, params string[] arguments)
    {
        ProcessStartInfo start = new(program, arguments) { RedirectStandardOutput = true, UseShellExecute = false };
        using Process process = Process.Start(start)!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output;
    }
}

/// <summary>A test that has no meaning without a <see cref="ServiceAccount"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ServiceAccountFactAttribute : FactAttribute
{
    public ServiceAccountFactAttribute() => Skip = ServiceAccount.IsAvailable ? null : "needs root on Linux: it gives files to another account";
}

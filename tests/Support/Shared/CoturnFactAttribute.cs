namespace PeerPigeon.Tests;

/// <summary>A test against a real TURN server. Skipped where there is none, unless <c>PIGEON_REQUIRE_INTEROP=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CoturnFactAttribute : FactAttribute
{
    /// <param name="linuxNeed">What the test uses that only Linux has; null if nothing.</param>
    public CoturnFactAttribute(string? linuxNeed = null)
    {
        Skip = linuxNeed is null ? SkipReason.UnlessUnix("coturn") : SkipReason.UnlessLinux(linuxNeed);
        bool isThere = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(d => File.Exists(Path.Combine(d, "turnserver")));
        if (!isThere && Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") != "1")
            Skip ??= "turnserver is not in PATH; on Debian: apt-get install coturn";
    }
}

using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Tests;

/// <summary>
/// A test with routers. Skipped where namespaces with NAT cannot be created. A missing tool skips it too, unless <c>PIGEON_REQUIRE_INTEROP=1</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RoutersFactAttribute : FactAttribute
{
    private static readonly Lazy<string?> Obstacle = new(() => new MachinesFactAttribute().Skip ?? ProbeAsync().GetAwaiter().GetResult());

    public RoutersFactAttribute() => Skip = Obstacle.Value;

    private static async Task<string?> ProbeAsync()
    {
        bool isRequired = Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") == "1";
        if ((await FailureAsync("nft", ["--version"]) ?? await FailureAsync("conntrack", ["--version"])) is { } missing)
            return isRequired ? null : $"{missing}; on Debian: apt-get install nftables conntrack";

        // Not the product's rules: a mistake in those must fail the tests, and not skip them.
        const string Nat =
            "add table ip probe; add chain ip probe out { type nat hook postrouting priority srcnat; }; add rule ip probe out masquerade";
        return await FailureAsync("unshare", ["-n", "/bin/sh", "-c", $"echo 1 >/proc/sys/net/ipv6/conf/all/forwarding && nft '{Nat}'"]);
    }

    private static async Task<string?> FailureAsync(string tool, string[] arguments)
    {
        try
        {
            await NetworkTool.RunAsync(tool, arguments);
            return null;
        }
        catch (LabException refused)
        {
            return refused.Message;
        }
    }
}

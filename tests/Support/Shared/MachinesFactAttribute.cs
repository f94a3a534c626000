using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Tests;

/// <summary>A test that needs lab machines. It is skipped if network namespaces cannot be created.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class MachinesFactAttribute : FactAttribute
{
    // xUnit creates attributes on several threads, and two probes at once would collide on the name.
    private static readonly Lazy<string?> Obstacle = new(Probe);

    public MachinesFactAttribute() => Skip = SkipReason.UnlessLinux("network namespaces") ?? Obstacle.Value;

    private static string? Probe()
    {
        string probe = $"pigeon-probe-{Environment.ProcessId}";
        try
        {
            NetworkTool.RunAsync("ip", [], [$"netns add {probe}", $"netns del {probe}"]).GetAwaiter().GetResult();
            Tap.Create($"pr{Environment.ProcessId}").Dispose();
            return null;
        }
        catch (LabException refused)
        {
            return refused.Message;
        }
    }
}

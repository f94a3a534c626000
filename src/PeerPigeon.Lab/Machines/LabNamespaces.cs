using System.Globalization;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// The network namespaces of a lab. Every name contains the id of this process, so the next lab can remove what a killed one left behind.
/// </summary>
internal static class LabNamespaces
{
    private const string Prefix = "pigeon-lab-";

    /// <summary>The namespace that connects all others.</summary>
    public static string Backbone { get; } = $"{Prefix}{Environment.ProcessId}";

    public static string Of(LabMachine machine) => $"{Backbone}-{machine.Name}";

    /// <summary>Removes the namespaces of labs that no longer run, then creates these.</summary>
    public static async Task CreateAsync(IEnumerable<string> names)
    {
        await RemoveAsync(static process => process == Environment.ProcessId || !Directory.Exists($"/proc/{process}"));
        await NetworkTool.RunAsync("ip", [], [.. names.Select(name => $"netns add {name}")]);
    }

    /// <summary>Runs <c>ip</c> commands in a namespace.</summary>
    public static Task ConfigureAsync(string name, IEnumerable<string> commands) => NetworkTool.RunAsync("ip", ["-n", name], [.. commands]);

    /// <summary>Removes the namespaces of this lab, and with them their interfaces, routes and firewall rules.</summary>
    public static Task RemoveAsync() => RemoveAsync(Environment.ProcessId.Equals);

    private static async Task RemoveAsync(Predicate<int> isOfProcess)
    {
        try
        {
            string[] names = [.. (await NetworkTool.RunAsync("ip", ["netns", "list"])).Split('\n').Select(line => line.Split(' ')[0])];
            string[] left = [.. names.Where(name => ProcessOf(name) is { } process && isOfProcess(process))];
            if (left.Length > 0)
                await NetworkTool.RunAsync("ip", ["-force"], [.. left.Select(name => $"netns del {name}")]);
        }
        catch (LabException)
        {
            // The next lab tries again. A missing tool or permission is reported when a namespace is created.
        }
    }

    private static int? ProcessOf(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
        && int.TryParse(name[Prefix.Length..].Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out int process) ? process : null;
}

namespace PeerPigeon.Processes.Tests;

/// <summary>Finds the children of a process under test, through <c>/proc</c>.</summary>
internal static class ChildProcesses
{
    /// <summary>Waits until the process has children, and returns their ids.</summary>
    public static Task<string[]> OfAsync(PigeonProcess parent) => Polling.UntilAsync(
        () => Task.FromResult(Of(parent.Id) is { Length: > 0 } children ? children : null), TestTimeouts.Start, $"child of process {parent.Id}");

    /// <summary>Waits until none of them runs.</summary>
    public static Task EndAsync(string[] processes) =>
        Polling.UntilAsync(() => !processes.Any(IsRunning), TestTimeouts.Stop, $"end of processes {string.Join(", ", processes)}");

    // Each thread lists the processes that it started.
    private static string[] Of(int process) => [
        .. Directory.GetDirectories($"/proc/{process}/task")
            .SelectMany(thread => Read($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    // A zombie process does not count as running.
    private static bool IsRunning(string process) => Read($"/proc/{process}/stat").Split(") ")[^1] is [not ('Z' or 'X'), ..];

    // Empty when the process or the thread has ended meanwhile.
    private static string Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            return "";
        }
    }
}

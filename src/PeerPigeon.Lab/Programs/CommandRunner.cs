using System.Diagnostics;
using PeerPigeon.Lab.Report;

namespace PeerPigeon.Lab.Programs;

/// <summary>Runs the commands of <c>run</c> and <c>restart</c> steps, and fails early if a process exits unexpectedly.</summary>
internal sealed class CommandRunner(ProcessManager processes, CancellationToken stop)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50), RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs a command until it exits with 0, or until the time is over.</summary>
    /// <param name="peer">The peer whose machine and variables it uses; null for none.</param>
    /// <param name="within">The time for all attempts; null for one attempt.</param>
    /// <param name="timeout">The time for one attempt.</param>
    /// <param name="step">The step's number, which names the log.</param>
    /// <returns>The failure, with the command's last output; null if it succeeded.</returns>
    /// <exception cref="LabException">A process exited unexpectedly.</exception>
    public async Task<string?> RunAsync(string command, LabPeer? peer, TimeSpan? within, TimeSpan timeout, int step)
    {
        string subject = peer is null ? "the command" : $"the command on {peer.Name}";
        OutputLog? log = processes.LogOf(peer is null ? $"step.{step}" : $"step.{step}.{peer.Name}");
        string? earlier = null;
        long start = Stopwatch.GetTimestamp();
        TimeSpan Left() => (within ?? timeout) - Stopwatch.GetElapsedTime(start);
        for (var attempts = 1; ; attempts++)
        {
            TimeSpan limit = attempts > 1 && Left() is var left && left < timeout ? left : timeout;
            await using ShellProcess shell =
                await ShellProcess.StartAsync(processes.Environments.Describe(command, peer), log, keepsInputOpen: false);
            int? code = await WaitAsync(shell, limit);
            if (code == 0)
                return null;

            // The deadline may cut the last attempt short, and then the one before it explains the failure.
            string tries = within is null ? "" : $" in attempt {attempts}";
            string fault = code is not null ? shell.Output.Explain($"{subject} exited with code {code}{tries}")
                : limit < timeout && earlier is not null ? $"attempt {attempts} was still running at the deadline, and {earlier}"
                : shell.Output.Explain($"{subject} was killed after {StepDescriptions.Time(limit)}{tries}");
            if (within is null || Left() <= RetryDelay)
                return fault;
            earlier = fault;
            await Task.Delay(RetryDelay, stop);
        }
    }

    // Null if it had to be killed.
    private async Task<int?> WaitAsync(ShellProcess shell, TimeSpan limit)
    {
        long start = Stopwatch.GetTimestamp();
        do
        {
            await Task.WhenAny(shell.Exited, Task.Delay(PollInterval, stop));
            stop.ThrowIfCancellationRequested();
            if (processes.FindUnexpectedExit() is { } lost)
                throw new LabException(lost);
            if (shell.Exited.IsCompleted)
                return await shell.Exited;
        }
        while (Stopwatch.GetElapsedTime(start) < limit);

        shell.Kill();
        await shell.Exited;
        return null;
    }
}

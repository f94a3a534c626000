using PeerPigeon.Actors.Hosting;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Helpers for ending a long-running verb: on a signal, on closed output or on completion.</summary>
internal static class VerbLifetime
{
    /// <summary>The error for a closed standard output. It has no message, because a reader such as <c>| head</c> closes it on purpose.</summary>
    public static CliException OutputClosed => new(ExitCodes.Failed, "");

    /// <summary>A task that never completes, for verbs that run until they are stopped.</summary>
    public static Task Never { get; } = new TaskCompletionSource().Task;

    /// <summary>Waits for a graceful shutdown, up to a timeout. The process exits either way.</summary>
    public static Task WithinAsync(TimeSpan timeout, Task end) => TimeProvider.System.WaitAtMostAsync(end, timeout);

    /// <summary>Completes when a stop signal arrives or <paramref name="done"/> completes.</summary>
    /// <exception cref="CliException">Standard output was closed.</exception>
    public static async Task FirstAsync(LineWriter output, Task done, CancellationToken stopping)
    {
        TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration _ = stopping.Register(stopped.SetResult);
        Task first = await Task.WhenAny(stopped.Task, output.Ended, done);
        if (first == output.Ended && !stopping.IsCancellationRequested)
            throw OutputClosed;
        if (first != output.Ended)
            await first;
    }
}

using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Lab.Programs;

/// <summary>A shell command and its descendants, which form a process group or a Windows job. They end with the command, and with the lab.</summary>
internal sealed class ShellProcess : IAsyncDisposable
{
    private const int SigKill = 9, SigTerm = 15;

    // The lab's first line names the command's input.
    // The background job kills the group when the lab's end of standard input closes, and meanwhile keeps the group's id from being reused.
    // On Linux it first kills the other groups of its session: the third and fourth fields after a process's name are its group and session.
    // The empty line tells the lab that the group exists. Descriptor 4 keeps the output pipe open until the last descendant has exited, even one
    // that redirects its output. With the trap, the shell outlives a SIGTERM and returns the program's exit code.
    private const string Supervisor = """
        read input
        exec 3<&0
        (trap '' HUP INT TERM; {
          while read line; do :; done
          for file in /proc/[0-9]*/stat; do
            read -r line <"$file" && set -- ${line##*") "} && [ "$4" = $$ ] && [ "$3" != $$ ] && kill -s KILL -- "-$3"
          done
          kill -s KILL 0
        } <&3 >/dev/null 2>&1 &)
        echo
        exec /bin/sh -c "trap exit TERM; $1" sh <"$input" 2>&1 3<&- 4>&1
        """;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _drain = new();
    private readonly Process _process;
    private readonly WindowsJob? _job;
    private bool _isTerminating, _isKilled;

    private ShellProcess(Process process, WindowsJob? job, OutputLog? log)
    {
        _process = process;
        _job = job;
        Output = new(log);
        Exited = Task.Run(AwaitExitAsync, CancellationToken.None);
    }

    /// <summary>The id of the shell, and of its process group.</summary>
    public int Id => _process.Id;

    /// <summary>The shell's process group and, on Linux, those that its descendants have created, as <c>timeout</c> does.</summary>
    public int[] Groups => [.. (_process.HasExited ? [] : DescendantsOf(Id)).Select(GroupOf).Where(group => group > 1).Prepend(Id).Distinct()];

    /// <summary>Its standard output and standard error.</summary>
    public ProgramOutput Output { get; }

    /// <summary>Completes with the shell's exit code, once its descendants have ended and the output is read.</summary>
    public Task<int> Exited { get; }

    /// <summary>Whether an exit code is a shell's for a program that is missing or not executable.</summary>
    public static bool IsStartFailure(int code) => OperatingSystem.IsWindows() ? code == 9009 : code is 126 or 127;

    /// <summary>The start info for <see cref="StartAsync"/>.</summary>
    /// <param name="command">For <c>/bin/sh</c>, or <c>cmd.exe</c> on Windows.</param>
    /// <exception cref="LabException">No installed tool can create a process group.</exception>
    public static ProcessStartInfo Describe(string command, string directory)
    {
        // On Windows, "set /p" waits for a line, which the lab sends once the shell is in its job. .NET cannot create a process group on Unix.
        string[] shell = ["/bin/sh", "-c", Supervisor, "sh", command];
        ProcessStartInfo start = OperatingSystem.IsWindows()
            ? new(Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /s /c \"set /p LAB_STARTED=& {command}\"")
            : InstalledProgram.Find("setsid") is { } setsid ? new(setsid, shell)
            : InstalledProgram.Find("perl") is { } perl ? new(perl, ["-MPOSIX", "-e", "setsid; exec @ARGV", .. shell])
            : throw new LabException("neither 'setsid' nor 'perl' was found in PATH; install one, so that the lab can end a command's children");
        start.WorkingDirectory = directory;
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.StandardInputEncoding = start.StandardOutputEncoding = start.StandardErrorEncoding = CliEnvironment.Utf8;
        return start;
    }

    /// <summary>Starts the shell, and waits until signals reach its descendants.</summary>
    /// <param name="start">From <see cref="Describe"/>.</param>
    /// <param name="log">Where its output is saved; null for nowhere.</param>
    /// <param name="keepsInputOpen">Whether a read of standard input blocks, as on an idle terminal. Otherwise the input is empty.</param>
    /// <exception cref="LabException">The shell cannot be started.</exception>
    public static async Task<ShellProcess> StartAsync(ProcessStartInfo start, OutputLog? log, bool keepsInputOpen)
    {
        Process? process = null;
        try
        {
            process = Process.Start(start)!;
            if (!OperatingSystem.IsWindows())
            {
                await process.StandardInput.WriteLineAsync(keepsInputOpen ? "/dev/stdin" : "/dev/null");
                await process.StandardOutput.ReadLineAsync();
                return new(process, job: null, log);
            }

            var job = WindowsJob.Of(process);
            await process.StandardInput.WriteLineAsync("1");
            if (!keepsInputOpen)
                process.StandardInput.Close();
            return new(process, job, log);
        }
        catch (Exception refused) when (refused is Win32Exception or IOException or UnauthorizedAccessException)
        {
            process?.Kill(entireProcessTree: true);
            process?.StandardInput.BaseStream.Close();
            process?.Dispose();
            throw new LabException($"a command cannot be started: {refused.Message}");
        }
    }

    /// <summary>Sends SIGTERM to the groups, whose members may then outlive the shell until <see cref="Kill"/>. Windows has no such signal.</summary>
    public void Terminate()
    {
        lock (_gate)
        {
            _isTerminating = true;
            if (_job is not null)
                Kill();
            else if (!_isKilled)
                SignalGroups(SigTerm);
        }
    }

    /// <summary>Kills the shell and its descendants.</summary>
    public void Kill()
    {
        lock (_gate)
        {
            if (_isKilled)
                return;
            _isKilled = true;
            _drain.CancelAfter(DrainTimeout);
            _job?.Dispose();
            if (_job is null)
                SignalGroups(SigKill);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Kill();
        await Exited;
        _process.StandardInput.Close();
        _process.StandardOutput.Close();
        _process.StandardError.Close();
        _process.Dispose();
        _drain.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SendSignal(int process, int signal);

    [DllImport("libc", EntryPoint = "getpgid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GroupOf(int process);

    // Process.Kill(entireProcessTree) reads every process of the system for each descendant, which on a busy machine delays a crash by seconds.
    private static int[] DescendantsOf(int process)
    {
        try
        {
            return
            [
                .. Directory.GetDirectories(FormattableString.Invariant($"/proc/{process}/task")).SelectMany(ChildrenOf)
                    .SelectMany(child => DescendantsOf(child).Prepend(child)),
            ];
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return [];      // it has exited, or this system is not Linux
        }
    }

    private static IEnumerable<int> ChildrenOf(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(id => int.Parse(id, CultureInfo.InvariantCulture));
        }
        catch (IOException)
        {
            return [];      // the thread has ended
        }
    }

    private void SignalGroups(int signal) => Array.ForEach(Groups, group => _ = SendSignal(-group, signal));

    private async Task<int> AwaitExitAsync()
    {
        using (Output)
        {
            var reading = Task.WhenAll(
                Output.ReadAsync(_process.StandardOutput, _drain.Token), Output.ReadAsync(_process.StandardError, _drain.Token));
            await _process.WaitForExitAsync(CancellationToken.None);
            if (!Volatile.Read(ref _isTerminating))
                Kill();
            await reading;
        }

        Kill();
        return _process.ExitCode;
    }
}

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Tests;

/// <summary>Runs the built <c>pigeon</c> as a child process, and drives it over its standard streams.</summary>
internal sealed partial class PigeonProcess : IAsyncDisposable
{
    private const int SigInt = 2;

    private static readonly string Dll = Path.Combine(AppContext.BaseDirectory, "pigeon.dll");
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    private readonly Process _process;
    private readonly string _name;
    private readonly List<JObject> _events = [];
    private readonly List<string> _lines = [];
    private readonly List<string> _errors = [];
    private readonly Task _reading;
    private TaskCompletionSource _more = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _ids;

    private PigeonProcess(Process process, string name)
    {
        _process = process;
        _name = name;
        _reading = Task.WhenAll(ReadAsync(process.StandardOutput, OnLine), ReadAsync(process.StandardError, OnError));
    }

    /// <summary>What it wrote on standard output.</summary>
    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_events)
                return [.. _lines];
        }
    }

    /// <summary>What it wrote on standard error.</summary>
    public string Errors
    {
        get
        {
            lock (_events)
                return string.Join('\n', _errors);
        }
    }

    /// <summary>The events so far, when it runs with <c>--json</c>.</summary>
    public IReadOnlyList<JObject> Events
    {
        get
        {
            lock (_events)
                return [.. _events];
        }
    }

    public int Id => _process.Id;

    public string PeerId => (string?)Events.First(line => (string?)line["event"] == "ready")["peer"] ?? "";

    public static PigeonProcess Start(params IEnumerable<string> arguments) => Start([], arguments);

    /// <summary>Starts the program with extra environment variables.</summary>
    public static PigeonProcess Start(IReadOnlyList<(string Name, string Value)> environment, params IEnumerable<string> arguments) =>
        Start("dotnet", [Dll], environment, arguments);

    /// <summary>Starts one from a shell, after a command that changes what it inherits: its directory or its limits.</summary>
    public static PigeonProcess StartAfter(string shellCommand, params IEnumerable<string> arguments) =>
        Start("sh", ["-c", $"{shellCommand} && exec dotnet \"$@\"", "sh", Dll], [], arguments);

    /// <summary>Starts one after changing how it is launched, for example to run it on a lab machine.</summary>
    public static PigeonProcess StartWith(Action<ProcessStartInfo> adjust, params IEnumerable<string> arguments) =>
        Start("dotnet", [Dll], [], arguments, adjust);

    private static PigeonProcess Start(
        string program, string[] launch, IReadOnlyList<(string Name, string Value)> environment, IEnumerable<string> arguments,
        Action<ProcessStartInfo>? adjust = null)
    {
        ProcessStartInfo start = new(program, [.. launch, .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = Utf8,
            StandardOutputEncoding = Utf8,
            StandardErrorEncoding = Utf8,
        };
        foreach ((string name, string value) in environment)
            start.Environment[name] = value;
        adjust?.Invoke(start);
        return new(StartInterruptible(start), string.Join(' ', arguments.Take(2)));
    }

    /// <summary>Starts any program so that SIGINT reaches it. A shell's background job ignores that signal, and its children inherit this.</summary>
    public static Process StartInterruptible(ProcessStartInfo start)
    {
        const nint Default = 0, Ignore = 1;

        // The handler is the first field of struct sigaction. Check it each time, because .NET can restore the one that the process inherited.
        var action = new nint[64];
        if (!OperatingSystem.IsWindows() && GetSignalAction(SigInt, 0, action) == 0 && action[0] == Ignore)
            _ = SetSignalHandler(SigInt, Default);
        return Process.Start(start)!;
    }

    /// <summary>Starts the program with <c>--json</c> and waits for its <c>ready</c> event.</summary>
    public static Task<PigeonProcess> ReadyAsync(params IEnumerable<string> arguments) => ReadyAsync([], arguments);

    /// <summary>Starts the program with <c>--json</c> and extra environment variables, and waits for its <c>ready</c> event.</summary>
    public static async Task<PigeonProcess> ReadyAsync(IReadOnlyList<(string Name, string Value)> environment, params IEnumerable<string> arguments)
    {
        PigeonProcess process = Start(environment, [.. arguments, "--json"]);
        await process.EventAsync("ready", within: TestTimeouts.Start);
        return process;
    }

    /// <summary>Waits for the first matching event, which may already have arrived.</summary>
    public Task<JObject> EventAsync(string name, Func<JObject, bool>? wanted = null, TimeSpan? within = null)
    {
        var searched = 0;
        return WaitAsync($"event {name}", Find, within ?? TestTimeouts.Event);

        JObject? Find()
        {
            int found = _events.FindIndex(searched, line => (string?)line["event"] == name && (wanted?.Invoke(line) ?? true));
            searched = _events.Count;
            return found < 0 ? null : _events[found];
        }
    }

    /// <summary>Waits until the events so far fulfil a condition.</summary>
    public async Task UntilAsync(string what, Func<IReadOnlyList<JObject>, bool> condition, TimeSpan within) =>
        await WaitAsync(what, () => condition(_events) ? this : null, within);

    public async Task WriteLineAsync(string line)
    {
        await _process.StandardInput.WriteLineAsync(line);
        await _process.StandardInput.FlushAsync();
    }

    public Task<JObject> CommandAsync(string name, params (string Name, JToken Value)[] fields) => CommandAsync(TestTimeouts.Command, name, fields);

    public async Task<JObject> CommandAsync(TimeSpan within, string name, params (string Name, JToken Value)[] fields)
    {
        int id = Interlocked.Increment(ref _ids);
        JObject command = new() { ["id"] = id, ["cmd"] = name };
        foreach ((string field, JToken value) in fields)
            command[field] = value;
        await WriteLineAsync(command.ToString(Newtonsoft.Json.Formatting.None));
        return await EventAsync("reply", reply => (int?)reply["id"] == id, within);
    }

    /// <summary>Waits until the peer has at least so many links.</summary>
    public Task LinkedAsync(int links) => EventAsync("status", line => (int)line["status"]!["connectedCount"]! >= links, TestTimeouts.Mesh);

    public void EndInput() => _process.StandardInput.Close();

    public void Signal(PosixSignal signal) =>
        Assert.Equal(0, Kill(_process.Id, signal switch { PosixSignal.SIGINT => SigInt, PosixSignal.SIGTERM => 15, _ => 9 }));

    /// <summary>Sends SIGKILL, so the process cannot shut down gracefully.</summary>
    public void ForceKill() => _process.Kill();

    public async Task<int> ExitAsync(TimeSpan within)
    {
        try
        {
            await _process.WaitForExitAsync().WaitAsync(within);
            await _reading.WaitAsync(within);
            return _process.ExitCode;
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"pigeon {_name} did not end within {within.TotalSeconds:0} s; {Describe()}", late);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial int GetSignalAction(int signal, nint replacement, [Out] nint[] action);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetSignalHandler(int signal, nint handler);

    private static async Task ReadAsync(StreamReader stream, Action<string> take)
    {
        while (await stream.ReadLineAsync() is { } line)
            take(line);
    }

    private async Task<T> WaitAsync<T>(string what, Func<T?> find, TimeSpan within) where T : class
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            // Checked before the search, so that a line that arrives just before the exit or the deadline is still found.
            TimeSpan left = within - Stopwatch.GetElapsedTime(start);
            bool isLastSearch = left <= TimeSpan.Zero || _reading.IsCompleted;
            Task more;
            lock (_events)
            {
                if (find() is { } found)
                    return found;
                more = _more.Task;
            }

            if (isLastSearch)
                throw new TimeoutException($"pigeon {_name}: no {what} within {within.TotalSeconds:0} s; {Describe()}");
            await Task.WhenAny(more, _process.WaitForExitAsync(), Task.Delay(left));      // the delay only ends a hang
        }
    }

    private string Describe() =>
        $"{(_process.HasExited ? $"it ended with {_process.ExitCode}" : "it runs")}; last lines: {string.Join(" | ", Lines.TakeLast(5))}; errors: {Errors}";

    private void OnLine(string line)
    {
        lock (_events)
        {
            _lines.Add(line);
            if (line.StartsWith('{'))
                _events.Add(Screen.Parse(line));
            _more.TrySetResult();
            _more = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private void OnError(string line)
    {
        lock (_events)
            _errors.Add(line);
    }
}

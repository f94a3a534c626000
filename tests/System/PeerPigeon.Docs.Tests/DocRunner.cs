using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace PeerPigeon.Docs.Tests;

/// <summary>Runs the commands of one documentation page in order, in a temporary directory.</summary>
/// <remarks>
/// Long-running commands (hub, join, demo, the sample, event streams) are started and awaited until ready, and are stopped with SIGINT in reverse
/// order at the end. Other commands must exit with 0, and requests must return a status below 400. Ports are replaced with free ones.
/// <c>dotnet run --project Shop</c> and <c>dotnet test Shop.Tests</c> build the page's own files.
/// </remarks>
internal sealed partial class DocRunner : IAsyncDisposable
{
    private static readonly TimeSpan ShortCommand = TimeSpan.FromMinutes(4);
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-docs-").FullName;
    private readonly Dictionary<string, string> _ports = [];
    private readonly Dictionary<string, string> _variables = [];
    private readonly List<(string Command, Process Process, Screen Output)> _longRunning = [];
    private readonly List<Screen> _outputsOfLatestBlock = [];

    /// <summary>Runs the page. A failure throws with its line number.</summary>
    public async Task FollowAsync(string page)
    {
        Directory.CreateSymbolicLink(Path.Combine(_directory, "hocon"), Repository.PathOf("hocon"));
        foreach (DocBlock block in DocPage.Blocks(page))
        {
            if (block.FileName is { } file)
                await WriteAsync(Path.Combine(_directory, file), block);
            if (block.IsOutput)
                await ExpectAsync($"{page}:{block.Line}", block);
            if (!block.Runs)
                continue;
            _outputsOfLatestBlock.Clear();
            foreach (string command in DocPage.Commands(block))
                await RunOneAsync($"{page}:{block.Line}", Rewrite(command));
        }

        foreach ((string command, Process process, _) in Enumerable.Reverse(_longRunning))
            await StopAsync($"{page}: '{command}'", process);
    }

    /// <summary>Runs commands in order, and returns the output of the last.</summary>
    public async Task<string> RunAsync(params IEnumerable<string> commands)
    {
        var output = "";
        foreach (string command in commands)
            output = await RunOneAsync("example", Rewrite(command));
        return output;
    }

    /// <summary>Replaces the manual's addresses with loopback, and its ports with free ones.</summary>
    public string Localize(string text) => Port().Replace(
        ExampleAddress().Replace(text, "127.0.0.1"),
        match => _ports.TryGetValue(match.Value, out string? known) ? known : _ports[match.Value] = FreePort());

    public async ValueTask DisposeAsync()
    {
        foreach ((_, Process process, _) in _longRunning)
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
    }

    [GeneratedRegex(@"(?<=[:= ])(300[0-2]|405[3-5]|500[01]|808[01])\b", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Port();

    [GeneratedRegex(@"\[::\]|0\.0\.0\.0|192\.0\.2\.7|203\.0\.113\.7|turn\.example\.org", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ExampleAddress();

    [GeneratedRegex(@"^dotnet run --project src/PeerPigeon\.Cli -c Release -- ", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex FromSource();

    [GeneratedRegex(@"^dotnet run --project docs/samples/(?<name>\w+) -c Release -- ", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Sample();

    [GeneratedRegex(
        @"^dotnet (run --project|(?<test>test)) (?<name>[\w.]+)( --no-build)?( --(?<arguments> .*))?$", RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex OwnProject();

    [GeneratedRegex(@"^(\s|\[|info: |warn: |$)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex LogLine();

    [GeneratedRegex(@"^(\S+ \()?[0-9a-f]{8,40}\)? in ", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Joined();

    private static bool IsLongRunning(string command) =>
        command.StartsWith("sample ", StringComparison.Ordinal)
        || command.StartsWith("curl -N ", StringComparison.Ordinal)
        || (command.Split(' ') is ["pigeon", "hub" or "join" or "demo" or "bridge" or "sub", ..]
            && !command.Contains("--seconds", StringComparison.Ordinal) && !command.Contains("--help", StringComparison.Ordinal));

    private string Rewrite(string command)
    {
        command = Sample().Replace(FromSource().Replace(command, "pigeon "), "sample ${name} ");
        if (command == "pigeon hub")
            command = "pigeon hub --listen http://127.0.0.1:3000";
        // Without a terminal, a subscriber reports that it is ready only in JSON.
        if (command.StartsWith("pigeon sub ", StringComparison.Ordinal))
            command += " --json";
        return Localize(command);
    }

    private Task WriteAsync(string path, DocBlock block)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.WriteAllLinesAsync(path, block.Lines.Select(LocalizeUrls));
    }

    // In a file or in output, a bare 5000 can be any number.
    private string LocalizeUrls(string line) => line.Contains("://", StringComparison.Ordinal) ? Localize(line) : line;

    private async Task ExpectAsync(string where, DocBlock shown)
    {
        Screen[] outputs = [.. _outputsOfLatestBlock.Union(_longRunning.Select(running => running.Output))];
        string[] lines = [.. shown.Lines.Select(LocalizeUrls)];
        try
        {
            await Polling.UntilAsync(() => outputs.Any(output => ShownOutput.Matches(lines, output.Lines)), TestTimeouts.Mesh, "output");
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{where}: no command printed this block; output:\n{string.Join('\n', outputs.Select(EndOf))}");
        }
    }

    private static string EndOf(Screen output) => string.Join(" | ", output.Lines.TakeLast(20));

    private Launch Prepare(string command)
    {
        if (OwnProject().Match(command) is not { Success: true } match)
            return new(Shell(command), _directory, IsLongRunning(command) ? line => IsReady(command, line) : null);

        string project = Path.Combine(_directory, match.Groups["name"].Value);
        string assembly = ExampleProject.Build(project);
        if (match.Groups["test"].Success)
            return new($"dotnet test '{assembly}' -- RunConfiguration.TreatNoTestsAsError=true", project, null);

        // As with dotnet run, only a web project starts in its own directory.
        string directory = ExampleProject.IsWeb(project) ? project : _directory;
        return new($"dotnet '{assembly}'{match.Groups["arguments"].Value}", directory, ExampleProject.IsService(project) ? HasStarted : null);
    }

    private static bool HasStarted(string line) => line.Contains("Application started", StringComparison.Ordinal) || !LogLine().IsMatch(line);

    private static bool IsReady(string command, string line) =>
        command.StartsWith("curl -N ", StringComparison.Ordinal)
        || line.StartsWith("hub on ", StringComparison.Ordinal) || line.Contains("Now listening on", StringComparison.Ordinal)
        || Joined().IsMatch(line)
        || line.Contains("\"event\":\"ready\"", StringComparison.Ordinal);

    private async Task<string> RunOneAsync(string where, string command)
    {
        if (command.StartsWith("export ", StringComparison.Ordinal))
        {
            string[] pair = command["export ".Length..].Split('=', 2);
            _variables[pair[0]] = pair[1];
            return "";
        }

        Launch launch = Prepare(command);
        bool stays = launch.IsReady is not null;
        ProcessStartInfo start = new("bash", ["-c", (stays ? "exec " : "") + launch.Script])
        {
            WorkingDirectory = launch.Directory, UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in _variables)
            start.Environment[name] = value;
        start.Environment["PIGEON"] = Path.Combine(AppContext.BaseDirectory, "pigeon.dll");
        Process process = PigeonProcess.StartInterruptible(start);
        Screen output = new();
        _outputsOfLatestBlock.Add(output);
        TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
        process.OutputDataReceived += (_, line) => Take(line.Data);
        process.ErrorDataReceived += (_, line) => Take(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        if (stays)
        {
            _longRunning.Add((command, process, output));
            await Task.WhenAny(ready.Task, process.WaitForExitAsync(), Task.Delay(TestTimeouts.Start));      // the delay only ends a hang
            Assert.True(ready.Task.IsCompleted && !process.HasExited, $"{where}: '{command}' is not ready; output: {EndOf(output)}");
            return EndOf(output);
        }

        process.StandardInput.Close();
        await Task.WhenAny(process.WaitForExitAsync(), Task.Delay(ShortCommand));      // the delay only ends a hang
        bool ended = process.HasExited;
        if (!ended)
            process.Kill(entireProcessTree: true);
        Assert.True(ended && process.ExitCode == 0, $"{where}: '{command}' {(ended ? $"ended with {process.ExitCode}" : $"did not end within {ShortCommand.TotalMinutes:0} min")}; output: {EndOf(output)}");
        process.Dispose();
        return EndOf(output);

        void Take(string? line)
        {
            if (line is null)
                return;
            output.WriteLine(line);
            if (launch.IsReady?.Invoke(line) == true)
                ready.TrySetResult();
        }
    }

    // Maps pigeon to the program built with these tests. A long-running command replaces the shell (exec), so that signals reach it.
    private static string Shell(string command) => command.Split(' ', 3) switch
    {
        ["sample", string name, string arguments] => $"dotnet '{Path.Combine(AppContext.BaseDirectory, name + ".dll")}' {arguments}",
        // A peer that has just been started may not be there yet.
        ["curl", ..] => $"curl -fsS --retry 5 --retry-all-errors {command["curl ".Length..]}",
        _ when IsLongRunning(command) => $"dotnet \"$PIGEON\" {command["pigeon ".Length..]}",
        _ => $"pigeon() {{ dotnet \"$PIGEON\" \"$@\"; }}; {command}",
    };

    private static async Task StopAsync(string what, Process process)
    {
        if (!process.HasExited)
            Assert.Equal(0, Kill(process.Id, 2));
        await Task.WhenAny(process.WaitForExitAsync(), Task.Delay(TestTimeouts.End));      // the delay only ends a hang
        Assert.True(process.HasExited, $"{what} still runs {TestTimeouts.End.TotalSeconds:0} s after SIGINT");
        Assert.True(process.ExitCode is 0 or 130, $"{what} ended with {process.ExitCode} after SIGINT");
    }

    private static string FreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port.ToString(System.Globalization.CultureInfo.InvariantCulture);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);

    /// <summary>How to start a command. Only a long-running one has <c>IsReady</c>, which is called with each line of its output.</summary>
    private sealed record Launch(string Script, string Directory, Func<string, bool>? IsReady);
}

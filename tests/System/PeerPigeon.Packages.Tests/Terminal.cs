using System.Diagnostics;
using System.Text.RegularExpressions;

namespace PeerPigeon.Packages.Tests;

/// <summary>An interactive bash on a pseudo-terminal, so that jobs and programs behave as they do for a reader of the manual.</summary>
internal sealed class Terminal
{
    private const string Finished = "command finished with ";

    // Generous enough for a build on a busy machine; only a hang takes this long.
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(5);

    private readonly NatLab _lab;
    private readonly StreamWriter _keyboard;
    private int _commandStart;

    /// <summary>Opens the terminal on the machine of the lab's process <paramref name="name"/>. The lab ends it, with all its jobs.</summary>
    public Terminal(NatLab lab, string name, string directory)
    {
        // Without the echo, a command's own text cannot pass for its output.
        ProcessStartInfo start = new("script", ["--quiet", "--echo", "never", "--command", "bash --norc --noediting -i", "/dev/null"])
        {
            WorkingDirectory = directory,
            UseShellExecute = false,
            RedirectStandardInput = true,
            Environment = { ["TERM"] = "dumb", ["HISTFILE"] = "", ["SHELL"] = "/bin/sh", ["UseSharedCompilation"] = "false" },
        };
        Feed.DetachFromBuild(start);
        (_lab, _keyboard) = (lab, lab.Start(name, start).StandardInput);
    }

    /// <summary>Enters a command, which must exit with 0.</summary>
    public async Task RunAsync(string command)
    {
        _commandStart = _lab.Log.Length;
        await _keyboard.WriteLineAsync($"{command}{(command.EndsWith('&') ? "" : ";")} echo \"{Finished}$?.\"");
        await ExpectAsync(Finished);
        Assert.True(HasPrinted($"{Finished}0."), $"'{command}' failed:\n{_lab.Log}");
    }

    /// <summary>Waits until any job has printed a text since the last command was entered. An ellipsis matches any part of a line.</summary>
    public async Task ExpectAsync(string text)
    {
        for (var waited = Stopwatch.StartNew(); !HasPrinted(text); await Task.Delay(TimeSpan.FromMilliseconds(100)))
        {
            if (waited.Elapsed > HangGuard)
                Assert.Fail($"'{text}' was not printed:\n{_lab.Log}");
        }
    }

    private bool HasPrinted(string text) => Regex.IsMatch(
        _lab.Log.AsSpan(_commandStart), string.Join(".*", text.Split('…').Select(Regex.Escape)), RegexOptions.None, HangGuard);
}

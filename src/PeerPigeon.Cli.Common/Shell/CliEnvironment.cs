using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Shell;

/// <summary>The process environment that verbs use: standard streams, terminal capabilities, environment variables and the clock.</summary>
internal sealed record CliEnvironment
{
    /// <summary>The encoding of redirected streams, on every system.</summary>
    public static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    public required Stream In { get; init; }

    public required TextWriter Out { get; init; }

    /// <summary>Returns whether <see cref="Out"/> accepts 4 KiB without blocking; null if that is unknown.</summary>
    public Func<bool>? OutHasRoom { get; init; }

    public required TextWriter Error { get; init; }

    public bool InIsTerminal { get; init; }

    public bool OutIsTerminal { get; init; }

    public bool ErrorIsTerminal { get; init; }

    /// <summary>Whether a script or another program has started the command. It may share its terminal, but nobody expects a question.</summary>
    public bool IsScripted { get; init; }

    /// <summary>Reads an environment variable; null where it is not set.</summary>
    public Func<string, string?> Variable { get; init; } = static _ => null;

    /// <summary>Whether input and output are both a terminal that supports cursor movement.</summary>
    public bool IsInteractive => InIsTerminal && OutIsTerminal && Variable("TERM") != "dumb";

    /// <summary>Colours for standard output: on a terminal that has them, unless NO_COLOR is set (no-color.org).</summary>
    public AnsiColors Colors => OutIsTerminal && string.IsNullOrEmpty(Variable("NO_COLOR")) && Variable("TERM") != "dumb" ? new(isOn: true) : AnsiColors.None;

    /// <summary>Whether these are the real streams of this process, which a child process can inherit.</summary>
    public bool OwnsStreams { get; init; }

    /// <summary>Set in a Windows service. Its output goes to a log that other users can read, so it must not show messages.</summary>
    public ServiceControl? Service { get; init; }

    /// <summary>While a verb runs in all rooms, the current one. Its output names it.</summary>
    public string? Room { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The environment of the current process. <see cref="Out"/> is buffered, so callers must flush it.</summary>
    public static CliEnvironment OfProcess() => OperatingSystem.IsWindows() ? OfWindowsProcess() : OfStreams(
        StandardStreams.IsInherited(StandardStreams.Input) ? new InputThread(Console.OpenStandardInput()) : Stream.Null,
        StandardStreams.IsInherited(StandardStreams.Output) ? OutWriter(OpenUnixOut(), Utf8) : TextWriter.Null,
        StandardStreams.IsInherited(StandardStreams.Error) ? ErrorWriter(Utf8) : TextWriter.Null);

    [SupportedOSPlatform("windows")]
    private static CliEnvironment OfWindowsProcess()
    {
        WindowsConsole.UseUnicode();
        Encoding utf16 = WindowsConsole.Utf16;
        Stream input = Console.OpenStandardInput();
        CliEnvironment env = OfStreams(
            new InputThread(Console.IsInputRedirected ? input : Encoding.CreateTranscodingStream(input, utf16, Utf8)),
            Console.IsOutputRedirected ? OutWriter(WindowsConsole.OpenRedirectedOutput(), Utf8) : OutWriter(Console.OpenStandardOutput(), utf16),
            ErrorWriter(Console.IsErrorRedirected ? Utf8 : utf16));

        // Console.Error would now write UTF-16 to a file or a pipe too.
        Console.SetError(env.Error);
        return WindowsConsole.EnableEscapeSequences(WindowsConsole.Output) && WindowsConsole.EnableEscapeSequences(WindowsConsole.Error)
            ? env
            : env with { ErrorIsTerminal = false, Variable = static name => name == "TERM" ? "dumb" : Environment.GetEnvironmentVariable(name) };
    }

    private static CliEnvironment OfStreams(Stream input, TextWriter output, TextWriter error) => new()
    {
        In = input,
        Out = output,
        OutHasRoom = Console.IsOutputRedirected ? static () => StandardStreams.HasRoom(StandardStreams.Output) : null,
        Error = error,
        InIsTerminal = !Console.IsInputRedirected,
        OutIsTerminal = !Console.IsOutputRedirected,
        ErrorIsTerminal = !Console.IsErrorRedirected,
        IsScripted = Console.IsInputRedirected || !StandardStreams.LeadsForegroundJob(),
        Variable = Environment.GetEnvironmentVariable,
        OwnsStreams = true,
    };

    // Lines end with LF on every system, like those of LineWriter, so that one output never mixes two line ends.
    private static StreamWriter OutWriter(Stream stream, Encoding encoding) => new(stream, encoding, bufferSize: 16 * 1024) { NewLine = "\n" };

    private static TextWriter ErrorWriter(Encoding encoding) =>
        TextWriter.Synchronized(new StreamWriter(Console.OpenStandardError(), encoding) { AutoFlush = true, NewLine = "\n" });

    // The console stream of .NET ignores broken-pipe errors, so a peer would keep running after its reader has gone.
    private static Stream OpenUnixOut()
    {
        if (Console.IsOutputRedirected)
        {
            FileStream output = new(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
            if (!output.CanSeek)
                return output;
        }

        return Console.OpenStandardOutput();
    }
}

using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Starts <c>pigeon</c> as a child process, and ties the lifetime of a child to its parent.</summary>
internal static class OwnProgram
{
    /// <summary>The environment variable with the id of the parent process. The child exits when that process does.</summary>
    public const string Parent = "PIGEON_PARENT";

    /// <summary>The start info for this program, with standard input and output redirected.</summary>
    public static ProcessStartInfo With(params IEnumerable<string> arguments) => With(program: null, arguments);

    /// <summary>The start info for another build of this program.</summary>
    /// <param name="program">The path of its <c>pigeon.dll</c> or executable, or null for this build.</param>
    /// <param name="arguments">The verb and its arguments.</param>
    public static ProcessStartInfo With(string? program, IEnumerable<string> arguments)
    {
        string host = Environment.ProcessPath!;
        bool isHost = Path.GetFileNameWithoutExtension(host).Equals("dotnet", StringComparison.OrdinalIgnoreCase);
        string start = program ?? (isHost ? Path.Combine(AppContext.BaseDirectory, "pigeon.dll") : host);
        bool isLibrary = Path.GetExtension(start).Equals(".dll", StringComparison.OrdinalIgnoreCase);
        string file = !isLibrary ? start : isHost ? host : InstalledProgram.PathOf("dotnet");
        return new(file, [.. isLibrary ? [start] : Array.Empty<string>(), .. arguments])
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true,

            // The default on Windows is the console's code page.
            StandardInputEncoding = CliEnvironment.Utf8, StandardOutputEncoding = CliEnvironment.Utf8,
        };
    }

    /// <summary>Start info for a verb that writes JSON Lines, has its standard error redirected, and exits when this process does.</summary>
    /// <inheritdoc cref="With(string?, IEnumerable{string})" path="/param" />
    public static ProcessStartInfo Supervised(string? program, IEnumerable<string> arguments)
    {
        ProcessStartInfo start = With(program, [.. arguments, "--json"]);
        start.RedirectStandardError = true;
        start.StandardErrorEncoding = CliEnvironment.Utf8;
        start.Environment[Parent] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        return start;
    }

    /// <summary>Ends this process when the process named in <see cref="Parent"/> exits for any reason.</summary>
    public static void EndWithParent(Func<string, string?> variable, Action end)
    {
        if (!int.TryParse(variable(Parent), NumberStyles.None, CultureInfo.InvariantCulture, out int id))
            return;
        new Thread(() => Await(id, end)) { IsBackground = true, Name = "pigeon-parent" }.Start();
    }

    private static void Await(int id, Action end)
    {
        try
        {
            using var parent = Process.GetProcessById(id);
            parent.WaitForExit();
        }
        catch (Exception gone) when (gone is ArgumentException or InvalidOperationException)
        {
            // The parent has already exited.
        }

        end();
    }
}

using System.ComponentModel;
using System.Diagnostics;

namespace PeerPigeon.Tests;

/// <summary>Installs the PeerPigeon 1.1.3 npm package next to the tests, as pinned by the lock file, and runs programs in its folder.</summary>
internal static class NpmPackage
{
    private static readonly TimeSpan InstallTimeout = TimeSpan.FromMinutes(5);

    public static string Folder { get; } = Path.Combine(AppContext.BaseDirectory, "npm");

    /// <summary>Whether the installation matches the lock file, so that no network access is needed.</summary>
    public static bool IsInstalled => File.Exists(Mark) && File.ReadAllText(Mark) == File.ReadAllText(LockFile);

    private static string LockFile => Path.Combine(Folder, "package-lock.json");

    private static string Mark => Path.Combine(Folder, "installed.txt");

    /// <summary>Installs the package once per lock file. Later calls find the marker file and return.</summary>
    public static async Task InstallAsync()
    {
        if (IsInstalled)
            return;
        await InstallInAsync(Folder);
        File.Copy(LockFile, Mark, overwrite: true);
    }

    /// <summary>Installs the packages of a sample's page, unless it has them.</summary>
    public static Task InstallSampleAsync(string folder) =>
        Directory.Exists(Path.Combine(folder, "node_modules")) ? Task.CompletedTask : InstallInAsync(folder);

    public static Process Start(string program, params string[] arguments)
    {
        ProcessStartInfo start = new(program, arguments)
        {
            WorkingDirectory = Folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception missing)
        {
            throw new InvalidOperationException(
                $"these tests run PeerPigeon 1.1.3's own server, and '{program}' cannot be started; install Node.js 26 with npm", missing);
        }
    }

    private static Task InstallInAsync(string folder)
    {
        // The signalling server needs no native module, so no package runs a script here.
        string[] install = ["ci", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund"];

        // On Windows npm is a batch file.
        return OperatingSystem.IsWindows() ? RunAsync("cmd.exe", ["/c", "npm", .. install]) : RunAsync("npm", install);
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using Process process = Start(program, arguments);
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync(), errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(InstallTimeout);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        if (process.ExitCode != 0)
            throw new InvalidOperationException(
                $"'{program} {string.Join(' ', arguments)}' in {Folder} ended with {process.ExitCode}: {await errors}{await output}");
    }
}

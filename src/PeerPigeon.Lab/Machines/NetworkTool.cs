using System.ComponentModel;
using System.Diagnostics;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Lab.Machines;

/// <summary>Runs the tools that configure networks on Linux: <c>ip</c>, <c>tc</c>, <c>nft</c> and <c>conntrack</c>.</summary>
internal static class NetworkTool
{
    /// <param name="arguments">With <paramref name="lines"/>, those before <c>-batch</c>.</param>
    /// <param name="lines">Commands for one run of it; null: <paramref name="arguments"/> are the command.</param>
    /// <returns>Its standard output.</returns>
    /// <exception cref="LabException">The tool is missing or failed.</exception>
    public static Task<string> RunAsync(string tool, IReadOnlyList<string> arguments, IReadOnlyList<string>? lines = null) =>
        PipeAsync(tool, lines is null ? arguments : [.. arguments, "-batch", "-"], string.Concat((lines ?? []).Select(line => $"{line}\n")));

    /// <summary>Runs a tool with <paramref name="text"/> on its standard input.</summary>
    /// <returns>Its standard output.</returns>
    /// <exception cref="LabException">The tool is missing or failed.</exception>
    public static async Task<string> PipeAsync(string tool, IReadOnlyList<string> arguments, string text)
    {
        ProcessStartInfo start = new("", arguments)
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true
        };
        try
        {
            start.FileName = InstalledProgram.PathOf(tool);
            using Process process = Process.Start(start)!;
            Task<string> output = process.StandardOutput.ReadToEndAsync(), errors = process.StandardError.ReadToEndAsync();
            await using (StreamWriter input = process.StandardInput)
                await input.WriteAsync(text);
            await process.WaitForExitAsync();
            return process.ExitCode == 0
                ? await output
                : throw new LabException($"'{string.Join(' ', start.ArgumentList.Prepend(tool))}' failed: {(await errors).Trim().ReplaceLineEndings("; ")}");
        }
        catch (Win32Exception)
        {
            throw new LabException($"'{tool}' was not found in PATH");
        }
        catch (IOException)
        {
            throw new LabException($"'{tool}' exited before it had read its commands");
        }
    }
}

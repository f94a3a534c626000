using System.Diagnostics;

namespace PeerPigeon.Tests;

/// <summary>Runs promtool, from Debian's prometheus package. If it is missing, a check is skipped, unless PIGEON_REQUIRE_INTEROP is set.</summary>
internal static class Promtool
{
    public static async Task CheckMetricsAsync(string metrics) => Assert.Equal("", await RunAsync(["check", "metrics"], metrics));

    public static Task TestRulesAsync(string file) => RunAsync(["test", "rules", file], input: "");

    private static async Task<string> RunAsync(string[] arguments, string input)
    {
        ProcessStartInfo start = new("promtool", arguments)
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        Process promtool;
        try
        {
            promtool = Process.Start(start)!;
        }
        catch (System.ComponentModel.Win32Exception) when (Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") != "1")
        {
            return "";
        }

        using (promtool)
        {
            Task<string[]> reading = Task.WhenAll(promtool.StandardOutput.ReadToEndAsync(), promtool.StandardError.ReadToEndAsync());
            await promtool.StandardInput.WriteAsync(input);
            promtool.StandardInput.Close();
            string output = string.Concat(await reading);
            await promtool.WaitForExitAsync();
            Assert.True(promtool.ExitCode == 0, $"{promtool.ExitCode}: {output}");
            return output;
        }
    }
}

using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Lab.Clients;

/// <summary>The child process of a lab that runs a <see cref="SyntheticClientPool"/> and prints its reports as JSON Lines.</summary>
internal static class ClientsVerb
{
    /// <summary>The hidden verb that starts this process.</summary>
    public const string Name = "lab-clients";

    private const int SpareFiles = 200;     // for the program's own files, and for clients that reconnect

    public static async Task<int> RunAsync(IReadOnlyList<Uri> hubs, int count, int networks, CliEnvironment env)
    {
        OpenFiles.Ensure("lab", count + SpareFiles);
        using SyntheticClientPool pool = new(hubs, count, networks);
        using StopSignals signals = new(env.Time);
        await using LineWriter output = new(env.Out);
        await pool.RunAsync(output, signals.Stopping);
        return signals.ExitCode ?? ExitCodes.Success;
    }
}

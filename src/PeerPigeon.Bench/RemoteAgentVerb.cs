using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Bench.WebRtc;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench;

/// <summary>The child process of <c>bench webrtc</c>: executes the commands on its standard input, and exits when that input closes.</summary>
internal static class RemoteAgentVerb
{
    /// <summary>The hidden benchmark name that starts this process.</summary>
    public const string Name = "webrtc-peer";

    public static async Task<int> RunAsync(CliEnvironment env)
    {
        // Ctrl+C reaches every process of the terminal; this one ends when its input does.
        using StopSignals ignored = new(env.Time, static _ => { });
        await using LineWriter output = new(env.Out);
        await using RemoteAgent peer = new(json => output.Write(JsonText.Of(json)));
        using StreamReader input = new(env.In, Encoding.UTF8);
        while (await input.ReadLineAsync() is { } line)
            await peer.HandleAsync(JObject.Parse(line));
        return ExitCodes.Success;
    }
}

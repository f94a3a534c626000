using System.CommandLine;
using System.Net.WebSockets;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon connect</c>: joins standard input and output to a member's service.</summary>
internal static class ConnectCommand
{
    private static readonly Argument<string> Target = new("MEMBER/SERVICE") { Description = "A member's name or full id, and a service that it offers" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("connect", "Join standard input and output to a member's service.") { Target, NodeUrl.Option, NodeUrl.Room };
        verb.Sections = NodeVerb.Help(
            [
                "pigeon connect shop-31/printer --node http://127.0.0.1:8080 < receipt.txt",
                "ssh -o ProxyCommand='pigeon connect %h/ssh --node http://127.0.0.1:8080' shop-31",
            ],
            ("Ending", ["The command ends when both directions have, and on a terminal with the service's output. It exits with 1 if the stream breaks."]));
        verb.SetAction((parsed, _) =>
        {
            (To member, string service) = Parse(parsed.GetValue(Target)!);
            return NodeVerb.RunAsync("connect", parsed, env, node => RunAsync(node, member, service, env));
        });
        return verb;
    }

    private static (To, string) Parse(string target)
    {
        try
        {
            return ForwardRule.ParseTarget(target);
        }
        catch (FormatException invalid)
        {
            throw Usage.Error("connect", invalid.Message, invalid);
        }
    }

    // The service may still be reading. A caller such as SSH ends its input only after it has seen the end of this process's output.
    private static async Task<string?> FinishInputAsync(WebSocket socket, Stream output, CancellationToken stop)
    {
        if (output is FileStream pipe)
            new SafeFileHandle(pipe.SafeFileHandle.DangerousGetHandle(), ownsHandle: true).Dispose();
        await socket.ReceiveAsync(Memory<byte>.Empty, stop);
        return socket.CloseStatus == WebSocketCloseStatus.NormalClosure ? null : "the stream ended before the service had read all input";
    }

    private static async Task RunAsync(NodeClient node, To member, string service, CliEnvironment env)
    {
        string? error;
        try
        {
            using WebSocket socket =
                await node.OpenWebSocketAsync($"api/connect?to={Uri.EscapeDataString(member.Label)}&service={Uri.EscapeDataString(service)}");
            Stream output = (env.Out as StreamWriter)?.BaseStream ?? Console.OpenStandardOutput();
            _ = WebSocketPipe.SendAsync(env.In, socket, node.Stopping);
            error = await WebSocketPipe.ReceiveAsync(socket, output, node.Stopping);
            if (error is null && !env.InIsTerminal)
                error = await FinishInputAsync(socket, output, node.Stopping);
        }
        catch (WebSocketException broken)
        {
            error = $"the connection to the node has failed: {broken.Message}";
        }

        if (error is not null)
            throw new CliException(ExitCodes.Failed, Printable.Of($"pigeon connect: {error}"));
    }
}

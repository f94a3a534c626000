using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Hub;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Output;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Demo;

/// <summary>Writes the demo as plain lines: each message once, with the peers that received it.</summary>
internal sealed class DemoPlainView(LineWriter output) : IDemoView
{
    private readonly Dictionary<string, (string Text, List<string> By)> _lines = [];
    private readonly Lock _gate = new();
    private string _hub = "";
    private bool _served;
    private IReadOnlyList<DemoPeer> _peers = [];

    public void Ready(string hub, IReadOnlyList<DemoPeer> peers, bool served)
    {
        _hub = hub;
        _served = served;
        _peers = peers;
        output.Write($"hub on {hub}{(served ? $", with the HTTP API of {peers[0].Name}" : "")}");
        foreach (IGrouping<string, DemoPeer> network in peers.GroupBy(peer => peer.Home.Value, StringComparer.Ordinal))
            output.Write($"  {network.Key,-8}{string.Join("  ", network.Select(peer => $"{peer.Name,-4} {peer.Mesh.PeerId.ToShortString()}"))}");
        foreach (DemoPeer peer in peers)
        {
            peer.Mesh.MessageReceived += (_, message) => OnReceived(peer, message);
            peer.Mesh.StatusChanged += (_, change) =>
            {
                if (change.Change == MeshStatusChange.Network)
                    output.Write($"  {peer.Home.Value,-8}{peer.Name} {Printable.Of(change.Message)}");
            };
        }
    }

    public void OnStep(DemoStep step)
    {
        lock (_gate)
        {
            foreach ((string text, List<string> by) in _lines.Values)
                output.Write($"  {text}  [{string.Join(", ", by.Order(StringComparer.Ordinal))}]");
            _lines.Clear();
        }

        output.Write($"{(step.Passed ? "ok  " : "FAIL")}  {step.Claim}");
        foreach (string fault in step.Faults)
            output.Write($"      {Printable.Of(fault)}");
    }

    public void OnFinished(bool passed, bool stays)
    {
        if (passed && stays)
        {
            output.Write("the peers keep running");
            foreach (string hint in Hints(_hub, _served))
                output.Write(hint);
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Hints for joining the demo, as commands that work in the directory where it was started.</summary>
    internal static IReadOnlyList<string> Hints(string hub, bool served) =>
    [
        $"join them:   {ShellCommand.Program} join {HubTextView.WebSocket(hub)} --network gaming",
        served ? $"dashboard:   {hub}/" : $"dashboard:   {ShellCommand.Program} demo --http 8080",
    ];

    /// <summary>The name of a demo peer, or the short id of an external peer.</summary>
    internal static string NameOf(IReadOnlyList<DemoPeer> peers, PeerId id) =>
        peers.FirstOrDefault(peer => peer.Mesh.PeerId == id)?.Name ?? id.ToShortString();

    private void OnReceived(DemoPeer by, MeshMessage message)
    {
        lock (_gate)
        {
            if (!_lines.TryGetValue(message.MessageId, out (string Text, List<string> By) line))
            {
                // Bound the messages that are buffered until the step ends. This view is not a complete log.
                if (_lines.Count >= MaxLines)
                    return;
                string whom = message.Direct ? $" to {by.Name}" : "";
                line = ($"{message.NetworkName.Value,-8}{NameOf(_peers, message.From)}{whom}: {TextView.Content(message.Content)}", []);
                _lines[message.MessageId] = line;
            }

            line.By.Add(by.Name);
        }
    }

    private const int MaxLines = 100;
}

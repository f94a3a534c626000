using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Demo;

/// <summary>The timing of the demo scenario.</summary>
/// <param name="Pause">The delay between two messages, so that a viewer can follow.</param>
/// <param name="Quiet">How long to watch for unexpected messages after a step.</param>
/// <param name="Timeout">The timeout of each step.</param>
internal sealed record DemoPace(TimeSpan Pause, TimeSpan Quiet, TimeSpan Timeout)
{
    public static DemoPace Interactive { get; } = new(TimeSpan.FromMilliseconds(350), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    public static DemoPace ForPipes { get; } = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
}

/// <summary>The result of one step of the demo scenario.</summary>
/// <param name="Claim">A human-readable description of what the step checks.</param>
/// <param name="Faults">The violations; empty if the step passed.</param>
internal sealed record DemoStep(string Name, string Claim, IReadOnlyList<string> Faults)
{
    public bool Passed => Faults.Count == 0;
}

/// <summary>Runs and checks the steps of the demo: join, broadcast, direct messages, fallback and return.</summary>
internal sealed partial class DemoScenario
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    private readonly IReadOnlyList<DemoPeer> _peers;
    private readonly DemoDeliveryChecker _checker;
    private readonly DemoPace _pace;
    private readonly TimeProvider _time;

    public DemoScenario(IReadOnlyList<DemoPeer> peers, DemoDeliveryChecker checker, DemoPace pace, TimeProvider time)
    {
        _peers = peers;
        _checker = checker;
        _pace = pace;
        _time = time;
    }

    /// <summary>Runs the steps in order, and stops after the first one that fails.</summary>
    public async IAsyncEnumerable<DemoStep> RunAsync([System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken stop)
    {
        Func<CancellationToken, Task<DemoStep>>[] steps = [JoinAsync, ChatAsync, SendDirectAsync, FallBackAsync, ReturnAsync];
        foreach (Func<CancellationToken, Task<DemoStep>> step in steps)
        {
            DemoStep result = await step(stop);
            yield return result;
            if (!result.Passed)
                break;
        }

        _checker.IsRecording = false;
    }

    private async Task<DemoStep> JoinAsync(CancellationToken stop) => new(
        "join",
        $"{_peers.Count} peers joined {_peers.Select(peer => peer.Home).Distinct().Count()} networks, and each network is connected",
        await UntilAsync(FindDisconnected, stop));

    private async Task<DemoStep> ChatAsync(CancellationToken stop)
    {
        IReadOnlyList<string> refused = await BroadcastAsync(DemoScript.Chat, stop);
        return new(
            "chat", $"{DemoScript.Chat.Count} broadcasts reached each member once and stayed in their network",
            [.. refused, .. await SettleAsync(stop)]);
    }

    private async Task<IReadOnlyList<string>> BroadcastAsync(IReadOnlyList<(string Name, string Line)> lines, CancellationToken stop)
    {
        List<string> refused = [];
        foreach ((string name, string line) in lines)
        {
            DemoPeer from = Find(name);
            try
            {
                SentMessage sent = await from.Mesh.SendMessageAsync(line, null, stop);
                _checker.RecordSent(from, [.. MembersOf(sent.NetworkName).Where(peer => peer != from)], line, sent.MessageId, direct: false);
            }
            catch (MeshException fault)
            {
                refused.Add($"{name} could not broadcast '{line}': {fault.Message}");
            }

            await Task.Delay(_pace.Pause, _time, stop);
        }

        return refused;
    }

    private async Task<DemoStep> SendDirectAsync(CancellationToken stop)
    {
        List<string> refused = [];
        foreach ((string fromName, string toName, string text) in DemoScript.DirectMessages)
        {
            DemoPeer from = Find(fromName);
            DemoPeer to = Find(toName);
            try
            {
                SentDirectMessage sent = await from.Mesh.SendDirectMessageAsync(to.Mesh.PeerId, new JValue(text), null, stop);
                _checker.RecordSent(from, [to], text, sent.MessageId, direct: true);
                if (!sent.Acknowledged)
                    refused.Add($"{toName} did not acknowledge '{text}' from {fromName}");
            }
            catch (MeshException fault)
            {
                refused.Add($"{fromName} could not send '{text}' to {toName}: {fault.Message}");
            }

            await Task.Delay(_pace.Pause, _time, stop);
        }

        return new(
            "direct", $"{DemoScript.DirectMessages.Count} direct messages reached only their recipients and were acknowledged",
            [.. refused, .. await SettleAsync(stop)]);
    }

    private IEnumerable<DemoPeer> MembersOf(Protocol.NetworkName network) =>
        _peers.Where(peer => peer.Mesh.GetStatus().IsActive && peer.Mesh.NetworkName == network);

    private DemoPeer Find(string name) => _peers.First(peer => peer.Name == name);

    // Wait for all expected messages, and then check for a while that no unexpected ones arrive.
    private async Task<IReadOnlyList<string>> SettleAsync(CancellationToken stop)
    {
        IReadOnlyList<string> faults = await UntilAsync(_checker.Faults, stop);
        if (faults.Count > 0)
            return faults;
        await Task.Delay(_pace.Quiet, _time, stop);
        return _checker.Faults();
    }

    private async Task<IReadOnlyList<string>> UntilAsync(Func<IReadOnlyList<string>> faults, CancellationToken stop)
    {
        long start = _time.GetTimestamp();
        while (true)
        {
            IReadOnlyList<string> now = faults();
            if (now.Count == 0 || _time.GetElapsedTime(start) >= _pace.Timeout)
                return now;
            await Task.Delay(PollInterval, _time, stop);
        }
    }

    // Lists the peers that have no hub connection, or no path to the first peer of their network.
    private IReadOnlyList<string> FindDisconnected()
    {
        List<string> faults = [];
        foreach (IGrouping<string, DemoPeer> network in _peers.GroupBy(peer => peer.Home.Value, StringComparer.Ordinal))
        {
            HashSet<DemoPeer> reached = [network.First()];
            for (int before = 0; before < reached.Count;)
            {
                before = reached.Count;
                reached.UnionWith(network.Where(peer => Links(peer).Any(id => reached.Any(other => other.Mesh.PeerId == id))));
            }

            faults.AddRange(network.Where(peer => !peer.Mesh.GetStatus().Connected).Select(peer => $"{peer.Name} is not connected to the hub"));
            faults.AddRange(
                network.Where(peer => !reached.Contains(peer)).Select(
                    peer => $"{peer.Name} in {peer.Home} is not linked with {network.First().Name}"));
        }

        return faults;
    }

    private static IEnumerable<Protocol.PeerId> Links(DemoPeer peer) =>
        peer.Mesh.GetPeers().Where(other => other.Status == "connected" && other.NetworkName == peer.Home).Select(other => other.PeerId);
}

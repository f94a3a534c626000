using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Demo;

// The fallback steps: a network empties, and its last peer falls back to the global network and later returns.
internal sealed partial class DemoScenario
{
    private async Task<DemoStep> FallBackAsync(CancellationToken stop)
    {
        DemoPeer last = Find(DemoScript.Emptied.Last);
        string others = string.Join(" and ", DemoScript.Emptied.Others);
        foreach (string name in DemoScript.Emptied.Others)
            await Find(name).Mesh.DisconnectAsync(stop);

        _checker.Admit(last, NetworkName.Global);
        IReadOnlyList<string> faults = await UntilAsync(() => IsIn(last, NetworkName.Global), stop);
        if (faults.Count == 0)
            faults = [.. await BroadcastAsync(DemoScript.FallbackChat, stop), .. await SettleAsync(stop)];
        return new("fallback", $"{others} left, so {last.Name} fell back to global and chatted there", faults);
    }

    private async Task<DemoStep> ReturnAsync(CancellationToken stop)
    {
        DemoPeer last = Find(DemoScript.Emptied.Last);
        foreach (string name in DemoScript.Emptied.Others)
            await Find(name).Mesh.ConnectAsync(cancellationToken: stop);

        IReadOnlyList<string> faults = await UntilAsync(() => [.. IsIn(last, last.Home), .. FindDisconnected()], stop);
        if (faults.Count == 0)
            faults = [.. await BroadcastAsync(DemoScript.ReturnChat, stop), .. await SettleAsync(stop)];
        return new(
            "return", $"{string.Join(" and ", DemoScript.Emptied.Others)} rejoined, so {last.Name} returned home; no message leaked",
            faults);
    }

    private static IReadOnlyList<string> IsIn(DemoPeer peer, NetworkName network)
    {
        MeshStatus status = peer.Mesh.GetStatus();
        bool linked = peer.Mesh.GetPeers().Any(other => other.NetworkName == network);
        return status.NetworkName == network && linked
            ? []
            : [$"{peer.Name} of {peer.Home} is in {status.NetworkName}{(linked ? "" : $" and has no link in {network}")}, not in {network}; its fallback state is {status.Fallback.State}"];
    }
}

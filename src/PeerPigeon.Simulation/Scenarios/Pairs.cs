using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>
/// The peers of a fallback scenario: home networks of two peers each, one that stays and one that leaves, plus residents of the global network.
/// </summary>
internal sealed class Pairs
{
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);

    /// <summary>Half of the peers live in the global network, at least two of them; the rest in pairs.</summary>
    public Pairs(ScenarioContext scenario, SimulatedHub? hub = null, int? nodes = null, string prefix = "home")
    {
        int all = nodes ?? scenario.Nodes, pairs = Math.Max(1, (all - Math.Max(2, all / 2)) / 2);
        Residents = scenario.AddPeers(Math.Max(2, all - (2 * pairs)), "global", JoinWithin, hub);
        All = [.. Enumerable.Range(0, pairs).Select(number =>
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}");
            return (scenario.AddPeer(name, JoinWithin, hub), scenario.AddPeer(name, JoinWithin, hub));
        })];
        Stayers = [.. All.Select(pair => pair.Stayer)];
        Leavers = [.. All.Select(pair => pair.Leaver)];
        scenario.Advance(JoinWithin + TimeSpan.FromSeconds(15));
    }

    public IReadOnlyList<SimulatedPeer> Residents { get; }

    public IReadOnlyList<(SimulatedPeer Stayer, SimulatedPeer Leaver)> All { get; }

    public IReadOnlyList<SimulatedPeer> Stayers { get; }

    public IReadOnlyList<SimulatedPeer> Leavers { get; }

    public bool AllAway => Stayers.All(peer => peer.Mesh.IsUsingGlobalFallback);

    public bool AllHome => Stayers.Concat(Leavers).All(peer => !peer.Mesh.IsUsingGlobalFallback && peer.HasLink(peer.Home));
}

using System.Collections.Immutable;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab;

/// <summary>Checks the path of links, as peers report it in their reply to the <c>peers</c> command, or in their status file.</summary>
internal static class LinkPathCheck
{
    public const string Relay = "relay";

    /// <summary>The values of the <c>path</c> field.</summary>
    public static readonly ImmutableArray<string> Known = ["direct", Relay];

    /// <summary>Asks each peer for its links, including those opened on demand.</summary>
    /// <returns>Why not each of one group has an open link on this path to each of the other, at both ends; null if each has.</returns>
    public static async Task<string?> CheckAsync(IReadOnlyList<ObservedPeer> these, IReadOnlyList<ObservedPeer> those, string path)
    {
        if (!these.Any(peer => those.Any(other => other != peer)))
            throw new LabException("a link needs two peers; start another one first");
        return StepRunner.JoinFailures(await Task.WhenAll(these.Union(those).Select(async peer =>
        {
            (JToken? links, string? fault) = await peer.GetLinksAsync();
            IEnumerable<ObservedPeer> others = these.Contains(peer) ? those : [];
            if (those.Contains(peer))
                others = others.Union(these);
            return fault ?? StepRunner.JoinFailures(
                others.Where(other => other != peer).Select(other => Check(peer.Snapshot, links!, other.Snapshot, path)));
        })));
    }

    /// <summary>Why <paramref name="links"/>, the reply of <paramref name="peer"/>, shows no open link to the other peer on this path.</summary>
    public static string? Check(PeerSnapshot peer, JToken links, PeerSnapshot other, string path)
    {
        JToken? link = links.FirstOrDefault(link => (string?)link["peerId"] == other.Id && (string?)link["networkName"] == peer.Network);
        if (link is null || !(peer.Links.Contains(other.Id) || (bool?)link["onDemand"] == true))
            return $"{peer.Name} has no link to {other.Name}";
        return (string?)link["path"] switch
        {
            null => $"{peer.Name} reports no path for its link to {other.Name}",
            var actual when actual != path => $"the link from {peer.Name} to {other.Name} is on path {actual}",
            _ => null,
        };
    }
}

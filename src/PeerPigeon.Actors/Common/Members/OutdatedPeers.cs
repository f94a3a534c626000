using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The peers that were last seen with a release before <see cref="PeerFeatures.MinVersion"/>. Members of 0.7.0 still forward their frames, which
/// would otherwise pass for those of legacy peers. Any thread may use it.
/// </summary>
internal sealed class OutdatedPeers
{
    public const string Remedy = $"upgrade it to {PeerFeatures.MinVersion} or later";

    private const int Capacity = 4096;

    private ImmutableDictionary<PeerIdentity, string> _versions = [];

    public static string Describe(string peer, string? agent) => $"peer {peer} runs {PeerFeatures.VersionOf(agent)}, and is refused";

    /// <summary>Records what a peer has declared. A peer that has been upgraded is no longer refused.</summary>
    /// <returns>Whether it is outdated.</returns>
    public bool Observe(PeerId peer, ImmutableArray<string> capabilities, string? agent)
    {
        bool isOutdated = PeerFeatures.IsOutdated(capabilities);
        if (isOutdated)
            ImmutableInterlocked.Update(ref _versions, known => (known.Count < Capacity ? known : known.Clear()).SetItem(peer, agent ?? ""));
        else if (capabilities.Contains(Capabilities.Topology))
            ImmutableInterlocked.TryRemove(ref _versions, peer, out _);
        return isOutdated;
    }

    public bool Contains(PeerId peer) => _versions is { IsEmpty: false } known && known.ContainsKey(peer);

    /// <returns>Null unless the peer is outdated.</returns>
    public string? Explain(PeerId peer) => _versions.TryGetValue(peer, out string? agent) ? $"{Describe($"{peer}", agent)}; {Remedy}" : null;
}

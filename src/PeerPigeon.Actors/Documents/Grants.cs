using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The readers of a private document. The lists of concurrent versions merge, so a restored backup cannot undo a revocation.</summary>
/// <param name="Keys">The readers, and their public keys.</param>
/// <param name="Changes">An increasing counter for each peer that was ever revoked: an even number while it is revoked, odd otherwise. The default is
/// 1.</param>
internal sealed record Grants(ImmutableSortedDictionary<PeerIdentity, string> Keys, ImmutableSortedDictionary<PeerIdentity, long> Changes)
{
    public static Grants None { get; } = new(
        ImmutableSortedDictionary<PeerIdentity, string>.Empty, ImmutableSortedDictionary<PeerIdentity, long>.Empty);

    /// <summary>The present and former readers, in lower case; null if there is only the owner.</summary>
    public PeerId[]? Audience => Keys.Count + Changes.Count > 1 ? [.. Keys.Keys.Union(Changes.Keys).Select(reader => reader.Id)] : null;

    public Grants Grant(PeerIdentity reader, string key) =>
        new(Keys.SetItem(reader, key), Changes.TryGetValue(reader, out long number) ? Changes.SetItem(reader, number | 1) : Changes);

    /// <param name="now">The current time, used as the counter's minimum so that it exceeds changes missing from a restored backup.</param>
    public Grants Revoke(PeerIdentity reader, long now) =>
        new(Keys.Remove(reader), Changes.SetItem(reader, (Math.Max(Changes.GetValueOrDefault(reader, 1), now) | 1) + 1));

    public Grants Merge(Grants other)
    {
        ImmutableSortedDictionary<PeerIdentity, long> changes =
            Changes.SetItems(other.Changes.Where(change => change.Value > Changes.GetValueOrDefault(change.Key)));
        return new(Keys.SetItems(other.Keys).RemoveRange(changes.Where(change => change.Value % 2 == 0).Select(change => change.Key)), changes);
    }
}

using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Who may read a private document. The lists of concurrent versions merge, so a restored backup cannot undo a revocation.</summary>
/// <param name="Keys">The readers, and their public keys.</param>
/// <param name="Changes">For each peer that was ever revoked a number that only grows: even while it is revoked. A reader without one has 1.</param>
internal sealed record Grants(ImmutableSortedDictionary<PeerIdentity, string> Keys, ImmutableSortedDictionary<PeerIdentity, long> Changes)
{
    public static Grants None { get; } = new(
        ImmutableSortedDictionary<PeerIdentity, string>.Empty, ImmutableSortedDictionary<PeerIdentity, long>.Empty);

    public Grants Grant(PeerIdentity reader, string key) =>
        new(Keys.SetItem(reader, key), Changes.TryGetValue(reader, out long number) ? Changes.SetItem(reader, number | 1) : Changes);

    /// <param name="reader">Who is revoked.</param>
    /// <param name="now">The time, by which this also outnumbers the changes that a restored backup lacks.</param>
    public Grants Revoke(PeerIdentity reader, long now) =>
        new(Keys.Remove(reader), Changes.SetItem(reader, (Math.Max(Changes.GetValueOrDefault(reader, 1), now) | 1) + 1));

    public Grants Merge(Grants other)
    {
        ImmutableSortedDictionary<PeerIdentity, long> changes =
            Changes.SetItems(other.Changes.Where(change => change.Value > Changes.GetValueOrDefault(change.Key)));
        return new(Keys.SetItems(other.Keys).RemoveRange(changes.Where(change => change.Value % 2 == 0).Select(change => change.Key)), changes);
    }
}

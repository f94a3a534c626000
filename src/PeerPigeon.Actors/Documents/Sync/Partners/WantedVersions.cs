using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// The versions to fetch from one partner: first recent changes, then the parts of large documents, then the results of comparisons.
/// </summary>
internal sealed class WantedVersions(PeerId partner, SyncComponents sync)
{
    private const int MaxParts = 16_384;

    private readonly List<VersionNotice> _announced = [], _listed = [];
    private readonly OrderedDictionary<ulong, EntryHead> _parts = [];      // the place of each part, and its document

    public bool HasAnnounced => _announced.Count > 0;

    public bool HasParts => _parts.Count > 0;

    /// <summary>How many remain, apart from recent changes.</summary>
    public int Backlog => _listed.Count + _parts.Count;

    /// <summary>The approximate size of the remaining versions.</summary>
    public long Bytes => _announced.Concat(_listed).Sum(version => (long)version.Size) + ((long)_parts.Count * PartBytes);

    private int PartBytes => (int)sync.Context.Mesh.Settings.Documents.ValueBytes;

    /// <summary>Replaces the announced versions. A later batch repeats those of an unacknowledged one that are still current.</summary>
    public void SetAnnounced(IEnumerable<VersionNotice> versions)
    {
        _announced.Clear();
        _announced.AddRange(versions);
    }

    public void AddListed(IEnumerable<VersionNotice> versions) => _listed.AddRange(versions);

    /// <summary>Adds the parts that the documents in a place lack.</summary>
    public void AddParts(ulong place)
    {
        foreach ((ulong part, EntryHead document) in sync.Intake.MissingParts(place).TakeWhile(_ => _parts.Count < MaxParts))
            _parts.TryAdd(part, document);
    }

    /// <summary>Removes the versions that have arrived meanwhile, or would be refused.</summary>
    public void Prune()
    {
        _announced.RemoveAll(IsUnwanted);
        _listed.RemoveAll(IsUnwanted);
        foreach (ulong part in _parts.Where(part => !sync.Intake.WantsPart(part.Key, part.Value)).Select(part => part.Key).ToArray())
            _parts.Remove(part);
    }

    /// <summary>The next versions that no other partner is sending: at least one, and more up to a size.</summary>
    public ImmutableArray<VersionNotice> Next(int budget)
    {
        ImmutableArray<VersionNotice>.Builder next = ImmutableArray.CreateBuilder<VersionNotice>();
        foreach (VersionNotice version in _announced.Concat(_parts.Keys.Select(part => new VersionNotice(part, Id: 0, PartBytes))).Concat(_listed)
            .Where(version => !sync.Fetching.Contains(version.Place)).Take(DocumentMessage.MaxEntries))
        {
            budget -= Math.Min(version.Size, PartBytes);
            if (budget < 0 && next.Count > 0)
                break;
            next.Add(version with { Size = Math.Min(version.Size, PartBytes) });
        }

        return next.ToImmutable();
    }

    /// <summary>Removes the versions for which the partner has answered.</summary>
    public void OnAnswered(IEnumerable<VersionNotice> versions)
    {
        HashSet<(ulong Place, ulong Id)> answered = [.. versions.Select(version => (version.Place, version.Id))];
        _announced.RemoveAll(version => answered.Contains((version.Place, version.Id)));
        _listed.RemoveAll(version => answered.Contains((version.Place, version.Id)));
        foreach ((ulong place, _) in answered)
        {
            if (!_parts.Remove(place))
                AddParts(place);
        }
    }

    private bool IsUnwanted(VersionNotice version)
    {
        if (sync.Intake.Wants(version, partner))
            return false;
        AddParts(version.Place);
        return true;
    }
}

using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Tracks versions of large documents whose parts are still arriving. The stored version is kept until a new one is complete, because its writer may
/// leave before that.
/// </summary>
internal sealed class ArrivingDocuments
{
    // If versions are written faster than they transfer, keep the latest ones and the first, which some member may have complete.
    private const int MaxVersions = 64;

    // The longest expected wait for the next comparison with another member.
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(2);

    private readonly Dictionary<ulong, Versions> _documents = [];      // by place

    /// <summary>The size of the entries, excluding their parts.</summary>
    public long Bytes { get; private set; }

    /// <summary>The incomplete versions of a document, latest first.</summary>
    public IReadOnlyList<EntryHead> At(ulong place) => _documents.GetValueOrDefault(place)?.Heads ?? (IReadOnlyList<EntryHead>)[];

    /// <summary>The places that have incomplete versions.</summary>
    public IReadOnlyList<ulong> Places => [.. _documents.Keys];

    /// <summary>Whether a document has an incomplete version that recently made progress.</summary>
    public bool IsProgressing(ulong place, MonotonicTime now) =>
        _documents.GetValueOrDefault(place) is { } versions && now - versions.LastProgressAt < StalledAfter;

    /// <summary>Starts tracking an incomplete version.</summary>
    /// <returns>False if the limit is reached and the other versions are more likely to complete.</returns>
    public bool Add(EntryHead head, MonotonicTime now)
    {
        if (!_documents.TryGetValue(head.Place, out Versions? versions))
        {
            versions = new();
            _documents[head.Place] = versions;
        }

        versions.Heads.Add(head);
        versions.Heads.Sort(static (left, right) => VersionRules.CompareConcurrent(right, left));
        Bytes += head.Size;
        if (versions.Heads.Count > MaxVersions)
        {
            EntryHead dropped = versions.Heads[^2];
            Remove(head.Place, version => version == dropped);
            if (dropped == head)
                return false;
        }

        versions.LastProgressAt = now;
        return true;
    }

    /// <summary>Records the arrival of a part.</summary>
    public void OnPart(ulong place, MonotonicTime now)
    {
        if (_documents.TryGetValue(place, out Versions? versions))
            versions.LastProgressAt = now;
    }

    /// <summary>Stops waiting for some versions.</summary>
    public void Remove(ulong place, Func<EntryHead, bool> isSettled)
    {
        if (!_documents.TryGetValue(place, out Versions? versions))
            return;
        foreach (EntryHead settled in versions.Heads.Where(isSettled).ToArray())
        {
            versions.Heads.Remove(settled);
            Bytes -= settled.Size;
        }

        if (versions.Heads.Count == 0)
            _documents.Remove(place);
    }

    private sealed class Versions
    {
        public List<EntryHead> Heads { get; } = [];

        public MonotonicTime LastProgressAt { get; set; }
    }
}

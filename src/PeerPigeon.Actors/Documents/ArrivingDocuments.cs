namespace PeerPigeon.Actors;

/// <summary>
/// Large documents of others whose parts are not all here. What is here stays until one of them is whole: its writer may be gone by then.
/// </summary>
internal sealed class ArrivingDocuments
{
    // If a large document is written faster than it travels, the last versions are awaited, and the first: somebody may have that whole.
    private const int MostVersions = 64;

    // As long as a comparison with another member may take to come round.
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(2);

    private readonly Dictionary<ulong, Versions> _documents = [];      // by place

    /// <summary>What the entries take, without their parts.</summary>
    public long Bytes { get; private set; }

    /// <summary>The versions that are on their way, the last one first.</summary>
    public IReadOnlyList<EntryHead> At(ulong place) => _documents.GetValueOrDefault(place)?.Heads ?? (IReadOnlyList<EntryHead>)[];

    /// <summary>The places that have any.</summary>
    public IReadOnlyList<ulong> Places => [.. _documents.Keys];

    /// <summary>Whether a version is on its way, and something of it came a short while ago.</summary>
    public bool IsComing(ulong place, DateTimeOffset now) =>
        _documents.GetValueOrDefault(place) is { } versions && now - versions.LastCame < StalledAfter;

    /// <summary>A version begins to arrive.</summary>
    /// <returns>False: there are too many already, and others are more likely to come.</returns>
    public bool Add(EntryHead head, DateTimeOffset now)
    {
        if (!_documents.TryGetValue(head.Place, out Versions? versions))
            _documents[head.Place] = versions = new();
        versions.Heads.Add(head);
        versions.Heads.Sort(static (left, right) => VersionRules.CompareConcurrent(right, left));
        Bytes += head.Size;
        if (versions.Heads.Count > MostVersions)
        {
            EntryHead dropped = versions.Heads[^2];
            Remove(head.Place, version => version == dropped);
            if (dropped == head)
                return false;
        }

        versions.LastCame = now;
        return true;
    }

    /// <summary>A part of a document came.</summary>
    public void OnPart(ulong place, DateTimeOffset now)
    {
        if (_documents.TryGetValue(place, out Versions? versions))
            versions.LastCame = now;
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

        public DateTimeOffset LastCame { get; set; }
    }
}

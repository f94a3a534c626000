using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Records every document version that peers store, and which writes and deletions were acknowledged to applications.</summary>
/// <remarks>It evaluates the causality of entries itself, so that it can detect bugs in the product's merge.</remarks>
internal sealed class DocumentLedger : WorldObserver
{
    private readonly SortedDictionary<string, List<DocumentEntry>> _versions = new(StringComparer.Ordinal);
    private readonly HashSet<string> _deletedKeys = new(StringComparer.Ordinal);
    private readonly HashSet<(PeerId? Owner, Dot Origin)> _ended = [];
    private readonly HashSet<ulong> _spread = [];

    /// <summary>The versions whose writes were acknowledged.</summary>
    public List<DocumentEntry> Written { get; } = [];

    /// <summary>The versions whose deletions were acknowledged.</summary>
    public List<DocumentEntry> Deleted { get; } = [];

    /// <summary>The names of all documents that a network has, or had.</summary>
    public IEnumerable<string> NamesIn(NetworkName network) =>
        Written.Where(entry => entry.Key.Network == network).Select(entry => entry.Key.Name).Distinct(StringComparer.Ordinal);

    /// <summary>Every version of a document that any peer ever had, in the order in which they were first stored.</summary>
    public IReadOnlyList<DocumentEntry> VersionsOf(string key) => _versions.TryGetValue(key, out List<DocumentEntry>? versions) ? versions : [];

    /// <summary>Finds an entry by the version string of the public API; null if no peer ever had it.</summary>
    public DocumentEntry? Find(DhtKey key, string version) =>
        VersionsOf(key.Stored).FirstOrDefault(entry => entry.Fingerprint.ToString("x16", CultureInfo.InvariantCulture) == version);

    /// <summary>Records that an application requested a deletion. Without one, no version of that document may be deleted.</summary>
    public void BeginDeletion(DhtKey key) => _deletedKeys.Add(key.Stored);

    /// <summary>Whether a version may be gone: a write has seen it, or it was deleted.</summary>
    public bool MayBeGone(DocumentEntry version)
    {
        IReadOnlyList<DocumentEntry> others = VersionsOf(version.Key.Stored);
        bool Deletes(DocumentEntry other) => other.IsDeleted && (version.Key.IsFrozen || other.First == version.First);
        if (_deletedKeys.Contains(version.Key.Stored) && (HasEnded(version) || others.Any(Deletes)))
            return true;
        return version.Causality is { Dot: var dot }
            && others.Any(other => other.Causality?.Seen.Any(seen => seen.Replica == dot.Replica && seen.Number >= dot.Number) == true);
    }

    /// <summary>Whether a version has reached a peer other than its writer.</summary>
    public bool HasSpread(DocumentEntry version) => _spread.Contains(version.Id);

    /// <summary>Whether removals have ended all origins of a version.</summary>
    public bool HasEnded(DocumentEntry version) => version.Causality?.Origins.All(origin => _ended.Contains((version.Key.Owner, origin))) == true;

    public override void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
        if (kept.Entry?.Entry is { Kind: DocumentKind.Removal } removal)
            End(removal);
        if (kept.Entry is not { Entry: { Kind: DocumentKind.Document } entry })
            return;
        if (entry.Writer != peer.Id)
            _spread.Add(entry.Id);
        if (!_versions.TryGetValue(entry.Key.Stored, out List<DocumentEntry>? versions))
            _versions[entry.Key.Stored] = versions = [];
        if (!versions.Exists(known => known.Id == entry.Id))
            versions.Add(entry);
    }

    private void End(DocumentEntry removal)
    {
        ulong replica = ulong.Parse(removal.Item, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        foreach (JToken[] range in removal.Value.ToToken().Chunk(2))
        {
            for (var number = (long)range[0]; number <= (long)range[1]; number++)
                _ended.Add((removal.Key.Owner, new(replica, number)));
        }
    }
}

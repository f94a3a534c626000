using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>What the comparisons with one older member have shown, so that a lasting difference is transferred only once.</summary>
internal sealed class V030Member
{
    // The default capacity of a store.
    private const int MaxRefused = 262_144;

    private readonly Dictionary<int, Dictionary<ulong, ulong>> _refused = [];      // by leaf: the version of each number
    private readonly Dictionary<int, (ulong Local, ulong Remote)> _settled = [];
    private int _count;

    /// <summary>Comparisons in a row that went unanswered.</summary>
    public int Failures { get; set; }

    /// <summary>Until when its entries are accepted.</summary>
    public MonotonicTime AskedUntil { get; set; }

    /// <summary>The versions that it was last asked for.</summary>
    public (ulong Number, ulong Version)[] Asked { get; set; } = [];

    /// <summary>Its versions in a leaf that this peer has refused. Listing them as held keeps it from sending them again.</summary>
    public IEnumerable<(ulong Number, ulong Version)> RefusedIn(int leaf) =>
        _refused.GetValueOrDefault(leaf)?.Select(entry => (entry.Key, entry.Value)) ?? [];

    public bool HasRefused(ulong number, ulong version) =>
        _refused.GetValueOrDefault(DocumentSlots.LeafOf(number))?.TryGetValue(number, out ulong known) == true && known == version;

    /// <returns>Whether the information is new.</returns>
    public bool Refuse(ulong number, ulong version)
    {
        int leaf = DocumentSlots.LeafOf(number);
        if (HasRefused(number, version) || _count >= MaxRefused)
            return false;
        if (!_refused.TryGetValue(leaf, out Dictionary<ulong, ulong>? versions))
        {
            versions = [];
            _refused[leaf] = versions;
        }

        _count += versions.ContainsKey(number) ? 0 : 1;
        versions[number] = version;
        return true;
    }

    /// <summary>Whether a leaf with these hashes has been compared, and neither side accepted any more of it.</summary>
    public bool IsSettled(int leaf, ulong local, ulong remote) => _settled.TryGetValue(leaf, out (ulong, ulong) known) && known == (local, remote);

    public void Settle(int leaf, ulong local, ulong remote) => _settled[leaf] = (local, remote);

    public void ForgetLeaf(int leaf)
    {
        _settled.Remove(leaf);
        if (_refused.Remove(leaf, out Dictionary<ulong, ulong>? versions))
            _count -= versions.Count;
    }
}

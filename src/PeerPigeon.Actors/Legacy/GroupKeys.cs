using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Legacy;

/// <summary>The keys of the PeerPigeon 1.1.3 groups that the application belongs to. Thread-safe.</summary>
internal sealed class GroupKeys
{
    private readonly ConcurrentDictionary<string, GroupKey> _keys = new(StringComparer.Ordinal);

    /// <summary>Adds a key, in place of an earlier one of the group.</summary>
    public void Add(GroupKey key) => _keys[key.GroupId] = key;

    public bool TryFind(string groupId, [NotNullWhen(true)] out GroupKey? key) => _keys.TryGetValue(groupId, out key);

    /// <summary>Decrypts a group message.</summary>
    /// <returns>False if none of these keys decrypts it.</returns>
    public bool TryOpen(RawJson content, out RawJson message)
    {
        message = default;
        if (_keys.IsEmpty || !content.TryGetMember("groupId", out RawJson value) || !value.TryGetString(out string? groupId))
            return false;

        return TryFind(groupId, out GroupKey? key) && key.TryOpen(content, out message);
    }
}

namespace PeerPigeon.TestKit;

/// <summary>The simulated state directories of a process with several meshes, by path.</summary>
internal sealed class StateDirectories
{
    private readonly Dictionary<string, TestPeer> _owners = new(StringComparer.Ordinal);

    /// <summary>The directory that an earlier mesh has left at a path, if any.</summary>
    /// <param name="open">The meshes that have not closed.</param>
    /// <exception cref="IOException">One of those has it.</exception>
    public VirtualStateDirectory? Find(string? path, IReadOnlyList<TestPeer> open)
    {
        TestPeer? owner = path is null ? null : _owners.GetValueOrDefault(path);
        if (owner is null || !open.Contains(owner))
            return owner?.State;
        string user = owner.Room is null ? "another mesh" : $"the room '{owner.Room}'";
        throw new IOException($"state directory '{path}' is in use by {user}; give each a directory of its own");
    }

    public void Assign(string? path, TestPeer owner)
    {
        if (path is not null)
            _owners[path] = owner;
    }

    /// <returns>False if there is none.</returns>
    /// <inheritdoc cref="Find" path="/*[not(self::summary)]" />
    public bool Delete(string? path, IReadOnlyList<TestPeer> open) => Find(path, open) is not null && _owners.Remove(path!);
}

namespace PeerPigeon.Actors.Hosting;

/// <summary>Tracks the state directories of meshes that were added to a host but have not started, so that a later mesh can take them over.</summary>
/// <remarks>
/// A host that failed to start and was not disposed keeps its directories locked until it is garbage-collected. Without this class, the next host in
/// the process, for example in a test, would find them in use.
/// </remarks>
internal static class UnstartedStateDirectories
{
    private static readonly Lock Gate = new();
    private static readonly Dictionary<string, WeakReference<PeerState>> Known = new(StringComparer.Ordinal);

    /// <summary>Opens a directory. If an unstarted mesh of this process holds it, that mesh loses it.</summary>
    public static PeerState Open(string directory)
    {
        string path = Path.GetFullPath(directory);
        lock (Gate)
        {
            FindUnstarted(path)?.Dispose();
            Known.Remove(path);
            PeerState state = PeerState.Open(path);
            Known[path] = new(state);
            return state;
        }
    }

    /// <summary>Marks the mesh as started, so that its directory can no longer be taken over.</summary>
    /// <exception cref="InvalidOperationException">Another mesh has taken over the directory.</exception>
    public static void Start(string directory, PeerState state)
    {
        string path = Path.GetFullPath(directory);
        lock (Gate)
        {
            if (FindUnstarted(path) != state)
                throw new InvalidOperationException(
                    $"state directory '{path}' is in use by another peer of this process, which was added later; give each a directory of its own");
            Known.Remove(path);
        }
    }

    private static PeerState? FindUnstarted(string path) =>
        Known.TryGetValue(path, out WeakReference<PeerState>? waiting) && waiting.TryGetTarget(out PeerState? state) ? state : null;
}

using System.Collections.Concurrent;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>The last connection error of each hub. One actor changes it, and any thread may read it.</summary>
internal sealed class HubFailures
{
    // More than a member's signed, own and reserve hubs together. An application can name any number over time.
    private const int MaxHubs = 64;

    private readonly ConcurrentDictionary<Uri, string> _reasons = new();

    /// <returns>Whether it is the hub's first failure since it last worked.</returns>
    public bool Record(Uri hub, string reason)
    {
        bool isFirst = !_reasons.ContainsKey(hub);
        if (isFirst && _reasons.Count >= MaxHubs)
            _reasons.Clear();
        _reasons[hub] = reason;
        return isFirst;
    }

    public void Forget(Uri hub) => _reasons.TryRemove(hub, out _);

    /// <summary>The hub's URL, with its error if it has one.</summary>
    public string Describe(Uri hub) =>
        _reasons.TryGetValue(HubAddress.WithoutToken(hub), out string? reason) ? $"{HubAddress.Redact(hub)} ({reason})" : HubAddress.Redact(hub);
}

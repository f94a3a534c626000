using System.Collections.Concurrent;
using Akka.Event;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>Decides which members may associate, and closes the associations of those that no longer may. Thread-safe.</summary>
internal sealed class MemberAccess(MeshRemotingOptions options)
{
    private readonly ConcurrentDictionary<TunnelAssociation, bool> _open = [];

    public ILoggingAdapter Log { get; set; } = NoLogger.Instance;

    /// <summary>Whether the answer for a member can change while the host runs.</summary>
    public bool IsDynamic => options.HasPredicate;

    public bool IsAllowed(PeerId member)
    {
        try
        {
            return options.IsAllowed(member);
        }
        catch (Exception error)
        {
            MeshLog.AssociationRefused.To(Log, member, $"the predicate of AllowWhen threw {error.GetType().Name}: {error.Message}");
            return false;
        }
    }

    public void Add(TunnelAssociation association) => _open[association] = true;

    public void Remove(TunnelAssociation association) => _open.TryRemove(association, out _);

    /// <returns>The number of associations that were closed.</returns>
    public int CloseRevoked() => _open.Keys.Count(association => !IsAllowed(association.Peer) && association.Refuse("it is no longer allowed"));
}

using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The application's current subscriptions and handlers. The API changes it, and the messaging actor reads immutable snapshots, so endpoints
/// survive a disconnect, a fallback and a restart of any actor.
/// </summary>
internal sealed class EndpointRegistry
{
    private readonly Lock _gate = new();
    private volatile Snapshot _current = new([], 0);

    /// <summary>Raised after each change, on the thread that made it.</summary>
    public event Action? Changed;

    /// <summary>Null until the mesh has started.</summary>
    public MessagingContext? Context { get; private set; }

    /// <summary>The listener of Akka.Remote. It is set before the mesh starts.</summary>
    public TunnelListener? Listener { get; set; }

    public Snapshot Current => _current;

    /// <summary>The <see cref="Protocol.MemberProfile.Run"/> that the versions belong to. Only the messaging actor uses it.</summary>
    public long? Run { get; set; }

    /// <summary>Dates the endpoints that were added before the start, so that they accept no replay of what an earlier process received.</summary>
    public void Start(MessagingContext context)
    {
        lock (_gate)
        {
            Context = context;
            _current.Endpoints.ForEach(endpoint => endpoint.StartedAt ??= context.Now);
        }
    }

    /// <exception cref="MeshException">The endpoint is a second handler for its pattern.</exception>
    public void Add(Endpoint endpoint)
    {
        lock (_gate)
        {
            Endpoint? twin = _current.Endpoints.Find(
                other => Topics.Comparer.Equals(other.Pattern, endpoint.Pattern) && other is Subscription == endpoint is Subscription);
            if (twin is RequestHandler)
                throw new MeshException(MeshErrors.Conflict, $"this peer already has a handler for '{endpoint.Pattern}'; dispose that one first");
            // Publishers already send a pattern that is announced, so a second subscription to it is served at once.
            bool isAnnounced = twin?.Options.InGlobal == endpoint.Options.InGlobal;
            endpoint.Version = isAnnounced ? twin!.Version : _current.Version + 1;
            endpoint.StartedAt = Context?.Now;
            _current = new(_current.Endpoints.Add(endpoint), Math.Max(endpoint.Version, _current.Version));
        }

        Changed?.Invoke();
    }

    public void Remove(Endpoint endpoint)
    {
        lock (_gate)
        {
            ImmutableList<Endpoint> others = _current.Endpoints.Remove(endpoint);
            _current = new(others, _current.Version + (others.Exists(other => other.Version == endpoint.Version) ? 0 : 1));
        }

        Changed?.Invoke();
    }

    /// <summary>The endpoints in the order of their registration, and the version of the profile that announces them.</summary>
    public sealed record Snapshot(ImmutableList<Endpoint> Endpoints, long Version);
}

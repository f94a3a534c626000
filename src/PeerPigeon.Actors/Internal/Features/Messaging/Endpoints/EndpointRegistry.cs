using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Actors.Internal.Transport.ByteStreams;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Messaging;

/// <summary>
/// The application's current subscriptions and handlers. The API changes it, and the messaging actor reads immutable snapshots, so endpoints
/// survive a disconnect, a fallback and a restart of any actor.
/// </summary>
internal sealed class EndpointRegistry
{
    private const int MaxJournals = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, PublicationJournal> _journals = [];
    private readonly TaskCompletionSource<bool> _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _journalCount;
    private long? _run;
    private volatile bool _isStopping, _isHeld;
    private volatile Snapshot _current = new([], 0);

    /// <summary>Raised after each change, on the thread that made it.</summary>
    public event Action? Changed;

    /// <summary>Raised when the host begins to stop, before it waits for <see cref="Running"/>.</summary>
    public event Action? Stopping;

    /// <summary>Null until the mesh has started.</summary>
    public MessagingContext? Context { get; private set; }

    /// <summary>Takes or refuses a tunnel of Akka.Remote, on an actor. It is set before the mesh starts.</summary>
    public Func<Tunnel, bool>? RemotingListener { get; set; }

    public TunnelBudget IncomingTunnels { get; } = new();

    public TunnelBudget OutgoingTunnels { get; } = new();

    public Snapshot Current => _current;

    /// <summary>The handlers that are running, including those of disposed endpoints.</summary>
    public WorkCounter Running { get; } = new();

    /// <summary>Whether the host is stopping, so that the draining is final.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>If the mesh started before its host: completes when handlers may run, or with false if the mesh stops first.</summary>
    public Task<bool>? Hold => _isHeld ? _released.Task : null;

    /// <summary>Makes the messages of other members wait, because the program may still be preparing what its handlers use.</summary>
    public void HoldHandlers() => _isHeld = true;

    public void ReleaseHandlers() => _released.TrySetResult(true);

    /// <summary>The <see cref="MemberProfile.Run"/> that the versions belong to. Only the messaging actor uses it.</summary>
    public long GetRun(Lazy<Random> random) => _run ??= random.Value.NextInt64(1L << 52);

    /// <summary>The sequence numbers of this peer's publications in a network. Only the messaging actor uses them.</summary>
    public PublicationJournal JournalOf(NetworkName network, Lazy<Random> random)
    {
        if (_journals.TryGetValue(network, out PublicationJournal? journal))
            return journal;
        if (_journals.Count >= MaxJournals)
            _journals.Clear();
        return _journals[network] = new(GetRun(random) + _journalCount++);
    }

    /// <summary>
    /// Dates the endpoints that were added before the start, so that they accept no replay of messages that an earlier process received.
    /// </summary>
    public void Start(MessagingContext context)
    {
        lock (_gate)
        {
            Context = context;
            _current.Endpoints.ForEach(endpoint => endpoint.StartedAt ??= context.Now);
        }
    }

    /// <exception cref="MeshException">The endpoint is a second handler for its pattern, or adds one group too many.</exception>
    public void Add(Endpoint endpoint)
    {
        lock (_gate)
        {
            ImmutableList<Endpoint> same = _current.Endpoints.FindAll(
                other => Topics.Comparer.Equals(other.Pattern, endpoint.Pattern) && other is Subscription == endpoint is Subscription);
            if (endpoint is not Subscription && !same.IsEmpty)
            {
                throw new MeshException(
                    MeshErrors.Conflict, $"this peer already has a handler for '{ServiceNames.SubjectOf(endpoint.Pattern)}'; dispose that one first");
            }

            if (endpoint.Interest.Group is { } group)
                CheckGroups(group);
            endpoint.Version = _current.Version + 1;
            // Publishers already send a pattern that is announced, so a second subscription to it is served at once.
            if (same.Find(other => other.Options.InGlobal == endpoint.Options.InGlobal && other.Interest.Mode == endpoint.Interest.Mode)
                is Subscription twin)
            {
                (endpoint.Version, ((Subscription)endpoint).Positions) = (twin.Version, twin.Positions);
            }

            endpoint.StartedAt = Context?.Now;
            _current = _current with { Endpoints = _current.Endpoints.Add(endpoint), Version = Math.Max(endpoint.Version, _current.Version) };
        }

        Changed?.Invoke();
    }

    public void Remove(Endpoint endpoint)
    {
        lock (_gate)
        {
            ImmutableList<Endpoint> others = _current.Endpoints.Remove(endpoint);
            if (others == _current.Endpoints)
                return;
            bool hasTwin = others.Exists(other => other.Version == endpoint.Version);
            _current = _current with
            {
                Endpoints = others,
                Version = _current.Version + (hasTwin ? 0 : 1),
                HandlerRemovedAt = endpoint is RequestHandler ? Context?.Now : _current.HandlerRemovedAt,
            };
        }

        Changed?.Invoke();
    }

    /// <summary>Withdraws the handlers and subscription groups, and hands back their queued work, because this peer is about to leave.</summary>
    /// <param name="isFinal">Whether the host is stopping. Otherwise <see cref="Resume"/> restores them.</param>
    public void Drain(bool isFinal)
    {
        if (isFinal)
            _isStopping = true;
        SetDraining(true);
        if (!isFinal)
            return;
        _released.TrySetResult(false);
        Stopping?.Invoke();
    }

    /// <summary>Makes this peer announce a profile from now on, so that the members that hold its receipts see when it is present.</summary>
    public void ExpectReceipts()
    {
        if (_current.AwaitsReceipts)
            return;
        lock (_gate)
            _current = _current with { AwaitsReceipts = true };
        Changed?.Invoke();
    }

    /// <summary>Announces the codes of this peer's problems, if they have changed.</summary>
    public void ReportProblems(ImmutableArray<string> codes)
    {
        if (_current.Problems.SequenceEqual(codes))
            return;
        lock (_gate)
            _current = _current with { Problems = codes, Version = _current.Version + 1 };
        Changed?.Invoke();
    }

    public void Resume() => SetDraining(false);

    private void SetDraining(bool isDraining)
    {
        lock (_gate)
        {
            if (_current.IsDraining == (isDraining |= _isStopping))
                return;
            long version = _current.Version + (_current.Endpoints.Exists(endpoint => endpoint.SharesWork) ? 1 : 0);
            _current = _current with { Version = version, IsDraining = isDraining };
        }

        if (!_current.Endpoints.IsEmpty)
            Changed?.Invoke();
    }

    private void CheckGroups(string added)
    {
        string[] groups = [.. _current.Endpoints.Select(endpoint => endpoint.Interest.Group).OfType<string>().Append(added).Distinct()];
        int bytes = groups.Sum(group => RawJson.FromString(group).Utf8.Length - 2);
        if (groups.Length > MemberProfile.MaxGroups || bytes > MemberProfile.MaxGroupBytes)
        {
            throw new MeshException(
                MeshErrors.TooLarge,
                $"with '{added}', this peer would be in {groups.Length} subscription groups whose names have {bytes} bytes, and the limits are "
                + $"{MemberProfile.MaxGroups} and {MemberProfile.MaxGroupBytes}; use one group for several topics");
        }
    }

    /// <summary>The endpoints in the order of their registration, and the version of the profile that announces them.</summary>
    public sealed record Snapshot(ImmutableList<Endpoint> Endpoints, long Version, bool IsDraining = false, bool AwaitsReceipts = false)
    {
        public TimeSpan? HandlerRemovedAt { get; init; }

        public ImmutableArray<string> Problems { get; init; } = [];
    }
}

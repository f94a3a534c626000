using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// The application's current subscriptions and handlers. The API changes it, and the messaging actor reads immutable snapshots, so endpoints
/// survive a disconnect, a fallback and a restart of any actor.
/// </summary>
internal sealed class EndpointRegistry
{
    /// <summary>The limit of different patterns. Each takes memory at every member that sends to this peer.</summary>
    public const int MaxPatterns = 100_000;

    private const int MaxJournals = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, PublicationJournal> _journals = [];
    private readonly TaskCompletionSource<bool> _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TopicIndex<Endpoint> _index = new([]);
    private readonly Dictionary<string, int> _groups = new(StringComparer.Ordinal);      // the number of patterns in each
    private int _patterns;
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

    /// <summary>Null unless the host limits its running handlers. It is set before the mesh starts.</summary>
    public MeshTurns? Turns { get; set; }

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

    /// <summary>The endpoints whose patterns match a topic. They can be newer than the caller's snapshot.</summary>
    public Endpoint[] Match(string topic)
    {
        lock (_gate)
            return _index.Match(topic);
    }

    /// <exception cref="MeshException">The endpoint is a second handler for its pattern, or adds one pattern or group too many.</exception>
    public void Add(Endpoint endpoint)
    {
        CheckSubscriber(endpoint);
        lock (_gate)
        {
            Snapshot next = _current;

            // Publishers already send a pattern that is announced, so a second subscription to it is served at once.
            if (endpoint is Subscription subscription && FindTwin(subscription) is { } twin)
            {
                subscription.Version = twin.Version;
                subscription.Positions = twin.Positions;
            }
            else
            {
                CheckPattern(endpoint);
                endpoint.Version = next.Version + 1;
                next = Apply(PatternChange.Adding(endpoint));
            }

            endpoint.StartedAt = Context?.Now;
            endpoint.Number = next.LastNumber + 1;
            _index.Add(endpoint.Pattern, endpoint);
            _current = next with
            {
                Endpoints = next.Endpoints.Insert(next.IndexAfter(endpoint.Version), endpoint),
                Replicas = endpoint.Options.Subscriber is null ? next.Replicas : next.Replicas.Add(endpoint),
                DurableSubscriptions = next.DurableSubscriptions + (endpoint is Subscription { AcceptsDurable: true } ? 1 : 0),
                LastNumber = endpoint.Number,
            };
        }

        Changed?.Invoke();
    }

    public void Remove(Endpoint endpoint)
    {
        lock (_gate)
        {
            if (!_index.Remove(endpoint.Pattern, endpoint))
                return;
            bool hasTwin = endpoint is Subscription subscription && FindTwin(subscription) is not null;
            Snapshot next = hasTwin ? _current : Apply(PatternChange.Removing(endpoint, _current.Version + 1));
            int index = next.IndexAfter(endpoint.Version - 1);
            while (next.Endpoints[index] != endpoint)
                index++;
            _current = next with
            {
                Endpoints = next.Endpoints.RemoveAt(index),
                Replicas = endpoint.Options.Subscriber is null ? next.Replicas : next.Replicas.Remove(endpoint),
                DurableSubscriptions = next.DurableSubscriptions - (endpoint is Subscription { AcceptsDurable: true } ? 1 : 0),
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

    /// <summary>Announces the state of this peer's registry of subscribers, if it has changed.</summary>
    public void ReportRegistry(RegistryAnnouncement? registry)
    {
        if (_current.Registry == registry)
            return;
        lock (_gate)
            _current = _current with { Registry = registry, Version = _current.Version + 1 };
        Changed?.Invoke();
    }

    public void Resume() => SetDraining(false);

    // Ignoring the option would lose events without a trace.
    private static void CheckSubscriber(Endpoint endpoint)
    {
        if (endpoint.Options.Subscriber is not { } name)
            return;
        if (endpoint is not RequestHandler)
        {
            throw new MeshException(
                MeshErrors.BadContent,
                $"the subscriber '{name}' needs a handler for '{endpoint.Pattern}'; use AddMeshHandler, Handle, HandleBatch or MeshPubSub.Serve");
        }

        if (!endpoint.AcceptsDurable)
            throw new MeshException(MeshErrors.BadContent, $"the events of the subscriber '{name}' are durable messages; omit AcceptDurable = false");
    }

    private void SetDraining(bool isDraining)
    {
        lock (_gate)
        {
            isDraining |= _isStopping;
            if (_current.IsDraining == isDraining)
                return;
            long version = _current.Version + (_current.Endpoints.Exists(endpoint => endpoint.SharesWork) ? 1 : 0);
            _current = _current with { Version = version, IsDraining = isDraining };
        }

        if (!_current.Endpoints.IsEmpty)
            Changed?.Invoke();
    }

    private Subscription? FindTwin(Subscription subscription) => _index.ValuesOf(subscription.Pattern).OfType<Subscription>()
        .FirstOrDefault(other => other.Options.InGlobal == subscription.Options.InGlobal && other.Interest.Mode == subscription.Interest.Mode);

    private Snapshot Apply(PatternChange change)
    {
        int step = change.IsRemoval ? -1 : 1;
        _patterns += step;
        if (change.Interest.Group is { } group)
        {
            _groups[group] = _groups.GetValueOrDefault(group) + step;
            if (_groups[group] == 0)
                _groups.Remove(group);
        }

        return _current with { Version = change.Version, Log = _current.Log.Add(change), HasGroups = _groups.Count > 0 };
    }

    private void CheckPattern(Endpoint endpoint)
    {
        string subject = ServiceNames.SubjectOf(endpoint.Pattern);
        IEnumerable<Endpoint> handlers = _index.ValuesOf(endpoint.Pattern).Where(other => other is not Subscription);
        if (endpoint is not Subscription && handlers.Any(other => !endpoint.Options.MayShareTopicWith(other.Options)))
            throw new MeshException(MeshErrors.Conflict, $"this peer already has a handler for '{subject}'; dispose that one first");
        if (_patterns >= MaxPatterns)
        {
            throw new MeshException(
                MeshErrors.TooLarge,
                $"'{subject}' exceeds the limit of {MaxPatterns} different subscriptions and handlers on one peer; close those that are no longer "
                + "used, or replace many with one wildcard");
        }

        if (endpoint.Interest.Group is { } group && !_groups.ContainsKey(group))
            CheckNames([.. _groups.Keys, group], "subscription groups", "group");
        IEnumerable<string> subscribers = _current.Replicas.Select(other => other.Options.Subscriber!);
        if (endpoint.Options.Subscriber is { } subscriber)
            CheckNames([.. subscribers.Except([subscriber]), subscriber], "subscribers", "subscriber");
    }

    /// <param name="groups">The names that this peer would announce. The new one is the last.</param>
    private static void CheckNames(string[] groups, string plural, string singular)
    {
        int bytes = groups.Sum(group => RawJson.FromString(group).Utf8.Length - 2);
        if (groups.Length > MemberProfile.MaxGroups || bytes > MemberProfile.MaxGroupBytes)
        {
            throw new MeshException(
                MeshErrors.TooLarge,
                $"with '{groups[^1]}', this peer would be in {groups.Length} {plural} whose names have {bytes} bytes, and the limits are "
                + $"{MemberProfile.MaxGroups} and {MemberProfile.MaxGroupBytes}; use one {singular} for several topics");
        }
    }

    /// <summary>The endpoints in the order of their versions, and the version of the profile that announces them.</summary>
    public sealed record Snapshot(ImmutableList<Endpoint> Endpoints, long Version, bool IsDraining = false, bool AwaitsReceipts = false)
    {
        public ImmutableArray<string> Problems { get; init; } = [];

        /// <summary>The handlers that have a <see cref="ReceiveOptions.Subscriber"/>. The list is replaced only when they change.</summary>
        public ImmutableList<Endpoint> Replicas { get; init; } = [];

        /// <summary>The number of subscriptions that accept durable messages.</summary>
        public int DurableSubscriptions { get; init; }

        public RegistryAnnouncement? Registry { get; init; }

        public long LastNumber { get; init; }

        public bool HasGroups { get; init; }

        public PatternLog Log { get; init; } = PatternLog.Empty;

        public IEnumerable<Endpoint> AddedAfter(long version) => Endpoints.Skip(IndexAfter(version));

        /// <summary>The position of the first endpoint with a later version.</summary>
        public int IndexAfter(long version)
        {
            int low = 0;
            int high = Endpoints.Count;
            while (low < high)
            {
                int middle = (low + high) / 2;
                if (Endpoints[middle].Version <= version)
                    low = middle + 1;
                else
                    high = middle;
            }

            return low;
        }
    }
}

/// <summary>What this peer announces of its registry of durable subscribers.</summary>
/// <param name="Network">The home network to which it belongs. No other may see it.</param>
/// <param name="Digest">See <see cref="MemberProfile.RegistryDigest"/>.</param>
/// <param name="IsSpreading">See <see cref="MemberProfile.IsSpreading"/>.</param>
internal sealed record RegistryAnnouncement(NetworkName Network, long Digest, bool IsSpreading);

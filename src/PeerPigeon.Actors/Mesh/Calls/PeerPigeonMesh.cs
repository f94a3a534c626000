using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Files;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Records;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Opens a mesh without a host, with <see cref="OpenAsync(MeshOptions, CancellationToken)"/>.</summary>
/// <remarks>
/// Use its instances through <see cref="IPeerPigeonMesh"/>. They turn calls into messages to a <see cref="MeshActor"/>, and raise the events. A call
/// that is made before the host has started the mesh waits for that, and soon starts it itself.
/// </remarks>
public sealed partial class PeerPigeonMesh : IPeerPigeonMesh, IMeshDht
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly MeshView _view;
    private readonly PreferenceWriter? _preferenceWriter;
    private readonly MeshCalls _calls;
    private readonly RecordCalls _records;
    private readonly StreamCalls _streams;
    private readonly StorageCalls _storage;
    private readonly MessagingCalls _messaging;
    private readonly RemoteCalls _remote;
    private readonly Lock _gate = new();
    private bool _isActive;
    private volatile Task _delayedLeave = Task.CompletedTask;
    private EventHandler<MeshStream>? _streamReceived;

    /// <summary>Creates a mesh whose actor has not started yet.</summary>
    /// <param name="view">The view to which the actor publishes its state.</param>
    internal PeerPigeonMesh(MeshView view) : this(view, preferenceWriter: null)
    {
    }

    internal PeerPigeonMesh(MeshView view, PreferenceWriter? preferenceWriter)
    {
        ArgumentNullException.ThrowIfNull(view);
        _preferenceWriter = preferenceWriter;
        _view = view;
        _calls = new(view);
        _messaging = new(_calls, view, () => Volatile.Read(ref _isActive));
        _records = new(_calls, view, _messaging);
        _streams = new(_calls, view);
        _storage = new(_calls, view, _messaging);
        _remote = new(_messaging, view);
        Roster = new(view, _calls, _remote);
        view.Messaging.Administration = view.Managed is null ? null : new AdministrationHandler(this, view);
        view.Messaging.Addresses = view.Managed is null ? new AddressHandler(_calls, view) : null;
        view.Events.StatusChanged += change => StatusChanged.Raise(this, change);
        view.Events.MessageReceived += message => MessageReceived.Raise(this, message);
        view.Events.BinaryReceived += binary => BinaryReceived.Raise(this, binary);
        view.Events.PeerConnected += linked => PeerConnected.Raise(this, linked);
        view.Events.PeerDisconnected += unlinked => PeerDisconnected.Raise(this, unlinked);
        view.Events.MemberJoined += joined => MemberJoined.Raise(this, joined);
        view.Events.MessagesMissed += missed => MessagesMissed.Raise(this, missed);
        view.Events.MemberLeft += left => MemberLeft.Raise(this, left);
    }

    /// <summary>
    /// While <paramref name="areQuick"/> returns true, event handlers and code that awaits a broadcast promise not to block, so they need no thread
    /// of their own.
    /// </summary>
    internal void PromiseQuickHandlers(Func<bool> areQuick)
    {
        _calls.AreSendersQuick = areQuick;
        if (_view.Events.Handlers is HandlerQueue handlers)
            handlers.AreQuick = areQuick;
    }

    /// <inheritdoc />
    public event EventHandler<MeshStatusChanged>? StatusChanged;

    /// <inheritdoc />
    public event EventHandler<MeshMessage>? MessageReceived;

    /// <inheritdoc />
    public event EventHandler<MeshBinary>? BinaryReceived;

    /// <inheritdoc />
    public event EventHandler<MeshStream>? StreamReceived
    {
        add
        {
            lock (_gate)
            {
                if (_streamReceived is null)
                    _view.Events.StreamReceived += OnStream;
                _streamReceived += value;
            }
        }

        remove
        {
            lock (_gate)
            {
                _streamReceived -= value;
                if (_streamReceived is null)
                    _view.Events.StreamReceived -= OnStream;
            }
        }
    }

    /// <summary>Occurs when the application's read of a stream ends. A handler of this event does not make the mesh accept streams.</summary>
    internal event Action<StreamOutcome>? StreamRead;

    /// <inheritdoc />
    public event EventHandler<PeerLinked>? PeerConnected;

    /// <inheritdoc />
    public event EventHandler<PeerUnlinked>? PeerDisconnected;

    /// <inheritdoc />
    public event EventHandler<MemberJoined>? MemberJoined;

    /// <inheritdoc />
    public event EventHandler<MemberLeft>? MemberLeft;

    /// <inheritdoc />
    public event EventHandler<MessagesMissed>? MessagesMissed;

    /// <inheritdoc />
    public PeerId PeerId => _view.Status.PeerId;

    /// <inheritdoc />
    public NetworkName NetworkName => _view.Status.NetworkName;

    /// <inheritdoc />
    public NetworkName OriginalNetworkName => _view.Status.OriginalNetworkName;

    /// <inheritdoc />
    public bool IsUsingGlobalFallback => _view.Status.IsInFallbackMode;

    internal MeshView View => _view;

    /// <summary>The preferences saved in the state directory; empty if there is none.</summary>
    internal PeerPreferences Preferences => _preferenceWriter?.Preferences ?? PeerPreferences.Empty;

    /// <summary>Whether the options or a managed network's profile name the home network.</summary>
    internal bool IsNetworkConfigured { get; init; } = true;

    internal Task<IActorRef> Actor => _calls.WhenStarted();

    /// <inheritdoc cref="MeshPorts.Heap" />
    internal HeapGuard? Heap => _view.Runtime.Heap;

    /// <inheritdoc cref="Documents.DocumentsSnapshot.IsCatchingUp" />
    internal bool IsCatchingUp => _view.Documents.Snapshot.IsCatchingUp;

    /// <summary>Whether readiness has to wait, for the documents or for the registration of this peer's subscribers.</summary>
    internal bool IsSyncing => IsCatchingUp || (!_view.Endpoints.Current.Replicas.IsEmpty && !_view.Queue.Snapshot.HasSubscribed);

    /// <summary>The URLs of the STUN servers that the mesh's WebRTC links use now: the configured ones, and those that its hub named.</summary>
    internal Func<IEnumerable<string>> StunServers { get; set; } = static () => [];

    /// <summary>Sets the mesh's actor once it has started.</summary>
    /// <param name="actor">The mesh's actor.</param>
    /// <param name="mostInFlight">The maximum number of concurrent publications (<c>peerpigeon.publications.in-flight</c>).</param>
    public void Attach(IActorRef actor, int mostInFlight) => _calls.Attach(actor, mostInFlight);

    /// <summary>Makes all calls fail with this exception, because the actor did not start.</summary>
    public void Fail(Exception reason) => _calls.Fail(reason);

    /// <summary>The first step of a shutdown: withdraws the request handlers, and waits for the running ones.</summary>
    internal async Task DrainAsync(TimeProvider timers, CancellationToken giveUp)
    {
        _view.Ending.Begin(() => _view.IsAlone, timers);
        await _messaging.DrainAsync(giveUp);
        _view.Ending.OnDrained();
    }

    /// <summary>Completes when the message, record and document calls that are now in progress have ended.</summary>
    internal Task FinishCallsAsync() => _calls.FinishAsync();

    /// <inheritdoc cref="MeshCalls.RefuseDocumentWrites" />
    internal void RefuseDocumentWrites() => _calls.RefuseDocumentWrites();

    /// <summary>Also accepts newcomers to the home network through this hub connection.</summary>
    internal Task MeetNewcomersAsync(ISignalingConnection hub, CancellationToken stop) =>
        _calls.AskAsync<MeshProtocol.Done>(new MeshProtocol.MeetNewcomers(hub), stop);

    /// <inheritdoc />
    public MeshStatus GetStatus() => _view.WithCounters(_view.Status);

    /// <inheritdoc />
    public IReadOnlyList<MeshPeer> GetOnDemandLinks() => _view.OnDemandLinks;

    /// <inheritdoc />
    public IReadOnlyList<MeshPeer> GetPeers() => _view.Peers;

    /// <inheritdoc />
    public MeshMembers GetMembers() => _view.Members;

    /// <inheritdoc />
    public void SetNetworkName(string name)
    {
        if (!NetworkName.TryParse(name, out NetworkName network, out string? error))
            throw new MeshException(MeshErrors.BadNetworkName, error);
        if (network == NetworkName.HubMesh)
            throw new MeshException(MeshErrors.BadNetworkName, $"'{network}' is reserved for hubs; choose another name");
        if (_view.Managed is { Profile.Network: var home } && network != home)
        {
            throw new MeshException(
                MeshErrors.BadNetworkName, $"this peer belongs to the managed network '{home}'; use another state directory for '{name}'");
        }

        if (_view.Networks is { } key)
        {
            if (network.IsGlobal)
            {
                throw new MeshException(
                    MeshErrors.BadNetworkName,
                    "a mesh with a network key cannot use the public network 'global' as its home; choose another name");
            }

            network = key.NameOf(network);
        }

        lock (_gate)
        {
            if (_isActive || _view.Status.IsActive)
                throw new MeshException(
                    MeshErrors.ConnectedAlready, $"cannot move from network '{NetworkName}' to '{network}' while connected; disconnect first");
            _preferenceWriter?.OnNetworkChosen(network);
            _calls.Tell(new MeshProtocol.ChangeNetwork(network) { Number = _view.Overlay.AddPendingChange(before => before.With(network)) });
        }
    }

    /// <inheritdoc />
    public void SetAllowGlobalFallback(bool allow)
    {
        _preferenceWriter?.OnFallbackChosen(allow);
        lock (_gate)
            _calls.Tell(new MeshProtocol.AllowFallback(allow) { Number = _view.Overlay.AddPendingChange(before => before.With(allow)) });
    }

    /// <summary>Waits until the last choice about fallback is on the disk, if this peer has a state directory.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.StoreFull"/>: it cannot be written.</exception>
    internal async Task SaveFallbackChoiceAsync(CancellationToken cancellationToken)
    {
        if (_preferenceWriter is null)
            return;
        await _preferenceWriter.FlushAsync().WaitAsync(cancellationToken);
        if (!_preferenceWriter.IsFallbackChoiceSaved)
        {
            throw new MeshException(
                MeshErrors.StoreFull,
                $"the choice is in effect, but a restart may undo it, because {PeerState.PreferencesFileName} cannot be written; free disk space "
                + "or check the permissions, and repeat the call");
        }
    }

    /// <inheritdoc />
    public async Task ConnectAsync(Uri? hub = null, CancellationToken cancellationToken = default)
    {
        if (hub is not null && !PeerPreferences.IsHub(hub))
            throw new ArgumentException(PeerPreferences.DescribeInvalidHub(hub), nameof(hub));
        // A disconnect that is still flushing messages would otherwise reach the actor after this call, and undo it.
        if (_delayedLeave is { IsCompleted: false } leave)
            await leave.WaitAsync(cancellationToken);
        Activate(true);
        try
        {
            await _calls.WhenStarted().WaitAsync(cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
        }
        catch
        {
            Activate(false);
            throw;
        }

        await ConnectToAsync(hub).WaitAsync(cancellationToken);
    }

    /// <inheritdoc />
    public async Task DisconnectAsync(CancellationToken cancellationToken = default)
    {
        bool isHandling = _view.Events.Handlers.IsHandling;
        await _calls.WhenStarted().WaitAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        Task flush = _messaging.FlushAsync();
        await (flush.IsCompleted ? LeaveAsync(flush) : _delayedLeave = LeaveAsync(flush)).WaitAsync(cancellationToken);
        if (!isHandling)
            await _view.Events.Handlers.FlushAsync(FlushTimeout);      // earlier events are raised before the call returns
        if (_preferenceWriter is not null)
            await _preferenceWriter.FlushAsync();
    }

    /// <inheritdoc />
    public async Task<SentMessage> SendMessageAsync(string content, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (options?.Track is { } track && (track < TimeSpan.FromSeconds(0.1) || track > TimeSpan.FromMinutes(5)))
            throw new ArgumentOutOfRangeException(nameof(options), track, "Track must be from 0.1 s to 5 minutes");
        if (options is { RequireEncryption: true, Group: null })
        {
            throw new MeshException(
                MeshErrors.NotEncrypted,
                "every member can read a broadcast; send the message to each reader separately or to a Group, or omit RequireEncryption");
        }

        ApplicableOptions.CheckBroadcast(options);
        var sent = await CallSpans.TraceAsync("peerpigeon.publish", _view, () => _calls.PublishAsync<NetworkRouterProtocol.Published>(
            new MeshProtocol.SendBroadcast(content, EffectiveOptions(options)), cancellationToken), static _ => "taken");
        return new(sent.Id.ToString(), sent.Network) { Confirmations = sent.Confirmations };
    }

    /// <inheritdoc />
    public void AddGroupKey(GroupKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        _view.Groups.Add(key);
    }

    /// <inheritdoc />
    public async Task<SentDirectMessage> SendDirectMessageAsync(
        PeerId to, JToken content, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(content);
        ApplicableOptions.CheckDirectMessage(options);
        RawJson json = ApplicationJson.Write(content);
        var sent = await CallSpans.TraceAsync("peerpigeon.direct", _view, () => _calls.PublishAsync<NetworkRouterProtocol.DirectPublished>(
            new MeshProtocol.SendJson(to, json, EffectiveOptions(options)), cancellationToken),
            static sent => sent.Acknowledged ? "acknowledged" : "handed_over");
        return new(sent.Id.ToString(), sent.Network, sent.Acknowledged);
    }

    /// <inheritdoc />
    public async Task SendBinaryAsync(PeerId to, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken = default)
    {
        var taken = await _calls.PublishAsync<RemotePeerProtocol.BinaryTaken>(new MeshProtocol.SendBytes(to, bytes.ToArray()), cancellationToken);
        if (taken.Outcome == SendOutcome.Closed)
            throw new MeshException(MeshErrors.UnknownPeer, $"no open link to peer {to}; binary messages reach only neighbours");
        if (taken.Outcome == SendOutcome.Full)
            throw new MeshException(MeshErrors.LinkFull, $"the send queue of the link to peer {to} is full; send slower");
    }

    /// <inheritdoc />
    public async Task<SentStream> SendStreamAsync(
        PeerId to, Stream content, StreamOptions? options = null,
        IProgress<StreamProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(content);
        options ??= StreamOptions.Default;
        if (options.TotalSize is null && content.CanSeek)
            options = options with { TotalSize = Math.Max(0, content.Length - content.Position) };
        return await _streams.SendAsync(to, content, options, progress, cancellationToken);
    }

    /// <inheritdoc />
    public IAsyncEnumerable<MeshMessage> ReadMessagesAsync(int capacity = 1024, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        return ReadAsync(capacity, endsEarly: true, cancellationToken);
    }

    /// <inheritdoc />
    public async Task<ImmutableArray<NetworkListing>> ListNetworksAsync(CancellationToken cancellationToken = default) =>
        (await _calls.AskAsync<MeshProtocol.NetworksListed>(new MeshProtocol.ListNetworks(), cancellationToken)).Networks;

    /// <inheritdoc />
    public IMeshDht Dht => this;

    /// <inheritdoc />
    public IMeshStorage Storage => _storage;

    /// <inheritdoc />
    public MeshRoster Roster { get; }

    /// <inheritdoc />
    public ImmutableArray<long> GetShards() => _records.GetShards();

    /// <inheritdoc />
    public Task<DhtPutResult> PutAsync(string key, JToken value, DhtPutOptions? options = null, CancellationToken cancellationToken = default) =>
        _records.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc />
    public Task<DhtValue?> GetAsync(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default) =>
        _records.GetAsync(key, options, cancellationToken);

    /// <inheritdoc />
    public Task<DhtPutResult> DeleteAsync(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default) =>
        _records.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc />
    public Task<IAsyncDisposable> SubscribeAsync(
        string key, Action<DhtChange> changed, DhtGetOptions? options = null, CancellationToken cancellationToken = default) =>
        _records.SubscribeAsync(key, changed, options, cancellationToken);

    /// <summary>The hub's URL with the token that <see cref="MeshStatus.SignalingUrl"/> leaves out.</summary>
    internal Uri? HubUrlWithToken => _view.Status.SignalingUrl is { } hub ? _view.HubTokens.Restore(hub) : null;

    // Takes no token: a caller that cancels its wait does not change the outcome of the command.
    private async Task ConnectToAsync(Uri? hub)
    {
        try
        {
            await _calls.AskAsync<MeshProtocol.Done>(
                new MeshProtocol.ConnectMesh(hub is null ? null : _view.HubTokens.Remove(hub)), CancellationToken.None);
        }
        catch (MeshException)
        {
            Activate(false);
            throw;
        }
    }

    private async Task LeaveAsync(Task flush)
    {
        try
        {
            await flush;
            await _calls.AskAsync<MeshProtocol.Done>(new MeshProtocol.DisconnectMesh(), CancellationToken.None);
        }
        catch (MeshException) when (_view.Ending.Ended.IsCancellationRequested)
        {
            // A mesh that has shut down is already disconnected.
        }
        finally
        {
            Activate(false);
            _messaging.OnDisconnected();
        }
    }

    /// <param name="capacity">The size of the buffer.</param>
    /// <param name="endsEarly">Whether it ends soon after a stop has begun, because the host may be waiting for its loop.</param>
    internal async IAsyncEnumerable<MeshMessage> ReadAsync(int capacity, bool endsEarly, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var feed = new MessageFeed(capacity);
        _view.Events.Add(feed);
        _view.EarlyStart.OnReader();
        CancellationToken end = endsEarly ? _view.Ending.Answers : _view.Ending.Ended;
        CancellationTokenRegistration ending = end.UnsafeRegister(static feed => ((MessageFeed)feed!).Complete(), feed);
        try
        {
            await foreach (MeshMessage message in feed.ReadAsync(cancellationToken))
                yield return message;
        }
        finally
        {
            _view.Events.Remove(feed);
            await ending.DisposeAsync();
        }
    }

    // Links resume only when handlers return, so a handler that waited for a slow link could deadlock.
    private SendOptions EffectiveOptions(SendOptions? options) =>
        _view.Events.Handlers.IsHandling ? (options ?? SendOptions.Default) with { IsUrgent = true } : options ?? SendOptions.Default;

    private void OnStream(MeshStream stream)
    {
        stream.Observer = StreamRead;
        _streamReceived.Raise(this, stream);
    }

    private void Activate(bool isActive)
    {
        lock (_gate)
            _isActive = isActive;
    }
}

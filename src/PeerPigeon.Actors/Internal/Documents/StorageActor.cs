using Akka.Actor;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Stores and replicates the documents of a mesh's home network (docs/documents.md).</summary>
/// <remarks>
/// It is a sibling of the network actors, so documents stay readable and writable while the mesh is disconnected or in fallback. Every member has all
/// documents. Local writes are flooded; missed writes are found by comparing with another member, periodically and whenever a member joins.
/// </remarks>
internal sealed class StorageActor : GuardedActor, IWithTimers, IWithUnboundedStash
{
    private static readonly TimeSpan MaintenanceInterval = TimeSpan.FromHours(6);

    private readonly StorageContext _context;
    private readonly RequestRateLimiter _rateLimiter;
    private bool _isLoaded;
    private string? _fault;
    private HomeDocuments _home;

    private StorageActor(MeshContext mesh, MeshView view, StorageMemory memory)
    {
        _context = new(
            mesh, view, Context.Parent, memory, new ActorClock(this, Context.System.Scheduler), mesh.Ports.NewRandom(), Self, Context.GetLogger());
        _rateLimiter = new(mesh.Settings.Dht, _context.Clock);
        _home = new(_context, view.Status.OriginalNetworkName);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    /// <summary>Creates the props for this actor.</summary>
    public static Props Props(MeshContext mesh, MeshView view)
    {
        StorageMemory memory = new();
        return ActorFactory<StorageActor>.Props(() => new StorageActor(mesh, view, memory));
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        Load();
        RegisterWithRouter();
        _context.Clock.Every("maintenance", MaintenanceInterval, () => IfLoaded(_home.RunMaintenance));
    }

    /// <inheritdoc />
    protected override void PreRestart(Exception reason, object message)
    {
        Stash.UnstashAll();
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    protected override void PostStop() => _home.End("the call was interrupted by an internal error or by the shutdown of the mesh");

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Loaded m: OnLoaded(m); break;
            case AwaitCatchUp m: _home.Sync.CatchUp.Wait(Sender, m.Within); break;
            case ICommand when _fault is not null && !_isLoaded: Stash.Stash(); Load(); break;
            case ICommand when !_isLoaded: Stash.Stash(); break;
            case AwaitCopies m: _home.Sync.Confirmations.Begin(Sender, m.Members, m.Within); break;
            case IWrite m: _home.Write(m, Sender.Tell); break;
            case ICommand m: OnRead(m); break;
            case MoveHome m: OnMoveHome(m.Network); break;
            case DocumentCommits.Committed m: m.Owner.OnCommitted(m); break;
            case RouterStarted: RegisterWithRouter(); break;
            case HomeCounted m: OnHomeCounted(m.IsAlone); break;
            case LinkTable m: OnMembers(_context.Memory.Set(m)); break;
            case MembersProtocol.MembersChanged m: OnMembers(_context.Memory.Set(m)); IfLoaded(_home.Queues.OnMembers); break;
            case NetworkRouterProtocol.Heard m: IfLoaded(() => _home.Sync.OnReceived(m, _rateLimiter)); break;
            case DocumentMessageReceived m when m.Network == _home.Network: IfLoaded(() => _home.Sync.OnMessage(m)); break;
            case LegacyStored m when m.Record.Network == _home.Network: IfLoaded(() => _home.Legacy.OnStore(m.Record)); break;
            case LegacyLinked m when m.Network == _home.Network: IfLoaded(_home.OnLegacyLinked); break;
            case DocumentMessageReceived or LegacyStored or LegacyLinked: break;      // from a former home network
            case FindForLegacyPeer m: OnFindForLegacyPeer(m); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }

        _home.PublishCounts();
    }

    // Messages that arrive before loading completes are ignored; a later comparison recovers their entries.
    private void IfLoaded(Action then)
    {
        if (_isLoaded)
            then();
    }

    private void Load()
    {
        _fault = null;
        HomeDocuments home = _home;
        IDocumentStorage storage = _context.Mesh.Ports.Documents;
        if (storage is IIndexedDocumentStorage indexed)
            Await(indexed.LoadIndexAsync(home.Network));
        else
            Await(storage.LoadAsync(home.Network));

        void Await<T>(ValueTask<IReadOnlyList<T>> load)
            where T : class
        {
            if (load.IsCompletedSuccessfully)
                OnLoaded(new(home, load.Result, Error: null));
            else
                load.AsTask().PipeTo(
                    Self, useConfigureAwait: true, success: found => new Loaded(home, found, Error: null),
                    failure: error => new Loaded(home, null, error));
        }
    }

    private void OnLoaded(Loaded loaded)
    {
        if (loaded.Home != _home || _isLoaded)
            return;
        _fault = loaded.Found is null ? loaded.Error!.Message : TryRestore(loaded.Found);
        _isLoaded = _fault is null;
        _home.Sync.CatchUp.Begin();
        if (_isLoaded)
        {
            Stash.UnstashAll();
            return;
        }

        MeshLog.DocumentsUnusable.To(_context.Log, _fault);
        RefuseStashed(new(MeshErrors.StoreFull, $"the documents cannot be used: {_fault}"));
    }

    // All rows are read before the first is added, so a failure leaves the table empty for the next attempt.
    private string? TryRestore(IReadOnlyList<object> rows)
    {
        try
        {
            _home.Restore(rows);
            return null;
        }
        catch (IOException error)
        {
            return error.Message;
        }
    }

    private void OnMoveHome(NetworkName home)
    {
        if (home == _home.Network)
            return;
        _home.End("the mesh has changed its home network");
        RefuseStashed(new(MeshErrors.Internal, "the mesh has changed its home network; try again"));
        _context.Memory.Clear();
        _context.View.DocumentCatchUp = CatchUpState.Pending;
        _isLoaded = false;
        _home = new(_context, home);
        Load();
    }

    // The registration is lost if the network's actors have not started; they request it again when they start.
    private void RegisterWithRouter()
    {
        _context.Networks.Tell(
            new NetworkProtocol.ToRouter(_home.Network, new NetworkRouterProtocol.Serve(Subtypes.Document, Self)), ActorRefs.NoSender);
        IfLoaded(_home.Sync.CatchUp.Begin);
    }

    private void OnHomeCounted(bool isAlone)
    {
        _context.Memory.IsAlone = isAlone;
        if (isAlone)
            IfLoaded(_home.Sync.CatchUp.OnAlone);
    }

    private void OnMembers(bool isAnyNew) => IfLoaded(() => _home.Sync.OnMembers(isAnyNew));

    private void OnRead(ICommand command)
    {
        try
        {
            Sender.Tell(_home.Read(command));
        }
        catch (MeshException refused)
        {
            Sender.Tell(new MeshProtocol.Refused(refused.Code, refused.Message));
        }
    }

    private void RefuseStashed(MeshProtocol.Refused refused)
    {
        foreach (Envelope call in Stash.ClearStash())
            call.Sender.Tell(refused);
    }

    private void OnFindForLegacyPeer(FindForLegacyPeer find)
    {
        DhtRecord? found = _isLoaded && find.Query.Key.Network == _home.Network ? _home.Legacy.OnLookUp(find.Query.Key) : null;
        Sender.Tell(new FoundForLegacyPeer(find, found));
    }

    private sealed record Loaded(HomeDocuments Home, IReadOnlyList<object>? Found, Exception? Error);
}

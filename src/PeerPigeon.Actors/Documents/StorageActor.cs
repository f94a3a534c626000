using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>The documents of a mesh's home network (docs/records.md, "Documents").</summary>
/// <remarks>
/// It lives beside the networks, so documents can be read and written while the mesh is in none, or away. Every member has all of them. What is
/// written here is flooded; what somebody missed is found by comparing with another member, now and then and whenever one comes.
/// </remarks>
internal sealed class StorageActor : GuardedActor, IWithTimers, IWithUnboundedStash
{
    private static readonly TimeSpan LookThroughEvery = TimeSpan.FromHours(6);

    private readonly MeshContext _mesh;
    private readonly MeshView _view;
    private readonly IActorRef _networks;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ActorClock _clock;
    private readonly Random _random;
    private readonly StorageMemory _memory;
    private readonly WriteTurns _turns;
    private readonly RequestShares _shares;
    private bool _isLoaded;
    private string? _fault;
    private HomeDocuments _home;

    private StorageActor(MeshContext mesh, MeshView view, IActorRef networks, StorageMemory memory)
    {
        (_mesh, _view, _networks, _memory) = (mesh, view, networks, memory);
        _clock = new ActorClock(this, Context.System.Scheduler);
        _random = mesh.Ports.NewRandom();
        _shares = new(mesh.Settings.Dht, _clock);
        _turns = new(Run);
        _home = Open(view.Status.OriginalNetworkName);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    /// <summary>The recipe for one.</summary>
    public static Props Props(MeshContext mesh, MeshView view, IActorRef networks)
    {
        StorageMemory memory = new();
        return ActorFactory<StorageActor>.Props(() => new StorageActor(mesh, view, networks, memory));
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        Load();
        OnServe();
        _clock.Every("look-through", LookThroughEvery, () => IfLoaded(_home.LookThrough));
        _clock.Every("compare", _mesh.Settings.Documents.CompareEvery, () => IfLoaded(_home.Comparisons.Begin));
    }

    /// <inheritdoc />
    protected override void PreRestart(Exception reason, object message)
    {
        Stash.UnstashAll();
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    protected override void PostStop() => EndCalls("an internal fault ended this call, or the mesh has ended");

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Loaded m: OnLoaded(m); break;
            case ICommand when _fault is not null && !_isLoaded: Load(); Stash.Stash(); break;
            case ICommand when !_isLoaded: Stash.Stash(); break;
            case IWrite m: OnWrite(m); break;
            case ICommand m: OnRead(m); break;
            case MoveHome m: OnMoveHome(m.Network); break;
            case DocumentCommits.Committed m: m.Owner.OnCommitted(m); break;
            case Serve: OnServe(); break;
            case LinkTable m: OnLinks(m); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); break;
            case NetworkRouterProtocol.Heard m: IfLoaded(() => _home.OnHeard(m, _shares)); break;
            case Said m when m.Network == _home.Network: IfLoaded(() => _home.OnSaid(m)); break;
            case StoredByTab m when m.Record.Network == _home.Network: IfLoaded(() => _home.Tabs.OnStore(m.Record)); break;
            case TabCame m when m.Network == _home.Network: IfLoaded(_home.OnTabCame); break;
            case Said or StoredByTab or TabCame: break;      // of a network that was home
            case FindForTab m: OnFindForTab(m); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    private HomeDocuments Open(NetworkName home) =>
        new(_mesh, _view, home, _networks, _memory, _clock, _random, Self, () => MeshLog.DocumentsFull.To(_log));

    // What others say before is found by comparing afterwards.
    private void IfLoaded(Action then)
    {
        if (_isLoaded)
            then();
    }

    private void Load()
    {
        _fault = null;
        NetworkName home = _home.Network;
        ValueTask<IReadOnlyList<StoredEntry>> load = _mesh.Ports.Documents.LoadAsync(home);
        if (load.IsCompletedSuccessfully)
            OnLoaded(new(home, load.Result, Error: null));
        else
            load.AsTask().PipeTo(
                Self, useConfigureAwait: true, success: found => new Loaded(home, found, Error: null),
                failure: error => new Loaded(home, null, error));
    }

    private void OnLoaded(Loaded loaded)
    {
        if (loaded.Network != _home.Network || _isLoaded)
            return;
        if (loaded.Found is null)
        {
            _fault = loaded.Error!.Message;
            MeshLog.DocumentsUnusable.To(_log, _fault);
            RefuseStashed(new(MeshErrors.StoreFull, $"the documents cannot be used: {_fault}"));
            return;
        }

        _isLoaded = true;
        _home.Restore(loaded.Found);
        Stash.UnstashAll();
    }

    private void OnMoveHome(NetworkName home)
    {
        if (home == _home.Network)
            return;
        EndCalls("the mesh has another home network now");
        RefuseStashed(new(MeshErrors.Internal, "the mesh has another home network now; try again there"));
        _memory.Links = LinkTable.Empty;
        _memory.Members = [];
        _isLoaded = false;
        _home = Open(home);
        Load();
    }

    // Until the network's actors are there nobody hears it; they say when they begin.
    private void OnServe() => _networks.Tell(
        new NetworkProtocol.ToRouter(_home.Network, new NetworkRouterProtocol.Serve(Subtypes.Document, Self)), ActorRefs.NoSender);

    private void OnLinks(LinkTable links)
    {
        if (links.ChangesSince(_memory.Links).Any(change => change is LinkChange.Opened))
            IfLoaded(_home.Comparisons.Soon);
        _memory.Links = links;
    }

    private void OnMembers(MembersProtocol.MembersChanged changed)
    {
        ImmutableArray<PeerId> before = _memory.Members;
        _memory.Members =
            [.. changed.Members.Where(member => member.Capabilities.Contains(Capabilities.Documents)).Select(member => member.Id)];
        if (_memory.Members.Any(member => !before.Contains(member)))
            IfLoaded(_home.Comparisons.Soon);
    }

    private void OnRead(ICommand command)
    {
        try
        {
            Sender.Tell(command switch
            {
                Get m => new Found(_home.Writes.Get(m)),
                GetItems m => _home.Shared.Get(m.Kind, m.Name),
                List m => _home.Catalogue.List(m.Query, m.Query.After is { } after ? DocumentCatalogue.NameOf(_home.Writes.Parse(after)) : null),
                _ => throw new InvalidOperationException($"{command.GetType().Name} is no call about documents"),
            });
        }
        catch (MeshException refused)
        {
            Sender.Tell(new MeshProtocol.Refused(refused.Code, refused.Message));
        }
    }

    // With and without its owner a name means the same document.
    private void OnWrite(IWrite write) =>
        _turns.Add(DhtKey.TryName(_home.Network, write.Name, out DhtKey? key, out _) ? key.Label : write.Name, write, Sender);

    private void Run(IWrite call, Action<object> end)
    {
        HomeDocuments home = _home;
        try
        {
            switch (call)
            {
                case Store m: home.Writes.Store(m, End); break;
                case Delete m: home.Writes.Delete(m, End); break;
                case SetReader m: home.Writes.SetReader(m, End); break;
                case SetItem m: home.Shared.Set(m, End); break;
                case Count m: home.Shared.Count(m, End); break;
                case Clear m: home.Shared.Clear(m, End); break;
                default: throw new InvalidOperationException($"{call.GetType().Name} writes no document");
            }
        }
        catch (MeshException refused)
        {
            End(new MeshProtocol.Refused(refused.Code, refused.Message));
        }

        void End(object answer)
        {
            home.Count();
            end(answer);
        }
    }

    private void RefuseStashed(MeshProtocol.Refused refused)
    {
        foreach (Envelope call in Stash.ClearStash())
            call.Sender.Tell(refused);
    }

    private void EndCalls(string reason)
    {
        _turns.Refuse(new(MeshErrors.Internal, $"{reason}; try again"));
        _home.End(reason);
    }

    private void OnFindForTab(FindForTab find)
    {
        DhtRecord? found = _isLoaded && find.Key.Network == _home.Network ? _home.Tabs.OnLookUp(find.Key) : null;
        Sender.Tell(new ActorClock.Due(() => find.Then(found)));
    }

    private sealed record Loaded(NetworkName Network, IReadOnlyList<StoredEntry>? Found, Exception? Error);
}

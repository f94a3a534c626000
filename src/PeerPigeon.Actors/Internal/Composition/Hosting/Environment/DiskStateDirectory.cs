using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Internal.Base.Access;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.State;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>A state directory in the file system.</summary>
internal sealed class DiskStateDirectory : IStateDirectory
{
    private readonly string _path;
    private readonly bool _isRoom;
    private readonly PeerState _state;
    private readonly RosterFiles _roster;
    private readonly TimeProvider _timers;

    // Set only if replicas share the configured path.
    private readonly SharedStatePath? _shared;
    private readonly int _number;
    private UnusedStateDirectories? _unused;

    /// <param name="isShared">Whether to take a numbered directory below the path.</param>
    public DiskStateDirectory(string path, bool isRoom, bool isShared, TimeProvider timers)
    {
        _isRoom = isRoom;
        _timers = timers;
        if (isShared)
        {
            _shared = new SharedStatePath(path);
            (_number, _state) = _shared.TakeFirstFree();
            _path = _shared.PathOf(_number);
        }
        else
        {
            _path = path;
            _state = OpenExclusive();
        }

        _roster = new RosterFiles(_path);
    }

    public IPeerKey Key => _state.Key;

    public IPreferenceStore Preferences => _state;

    public IRosterStore Roster => _roster;

    // Whether it is one of the UnstartedStateDirectories until its mesh starts. A room starts at once, and a replica takes another one.
    private bool MayBeTakenOver => !_isRoom && _shared is null;

    public MeshOptions ApplyTo(MeshOptions options)
    {
        if (_shared is null)
            return options;
        MeshOptions own = options.Copy();
        own.StatePath = _path;
        own.Name = options.Name is { } name ? SharedStatePath.NameOf(name, _number) : null;
        return own;
    }

    public void OnStarting(ILoggingAdapter log)
    {
        if (MayBeTakenOver)
            UnstartedStateDirectories.Start(_path, _state);
        if (_shared is not null)
            MeshLog.StateDirectoryTaken.To(log, _path);
        if (_state.Warning is not null)
            MeshLog.StateDamaged.To(log, _state.Warning);
        if (_roster.Warning is not null)
            MeshLog.StateDamaged.To(log, _roster.Warning);
        StateLocation.WarnIfExposed(_path, log);
    }

    public async Task<IStateStores> OpenStoresAsync(MeshView view, MeshSettings settings, IMeshClock clock, ILoggingAdapter log)
    {
        SqliteRecordStorage records = await OpenRecordsAsync(settings, clock, log);
        SqliteDocumentStorage? documents = null;
        try
        {
            documents = OpenDocuments(settings, view.Heap, log);
            StateBackup backup = new(_path, _state, _roster, view.Managed, records, documents, clock);
            DiskStores stores = new(_path, records, documents, backup, usesLan: settings.Lan is not null, log);
            foreach (string loss in stores.Losses)
                MeshLog.RecordsDamaged.To(log, $"{loss} (reported until pigeon store clear-losses)");
            if (_shared is not null)
                WatchUnusedDirectories(_shared, view, log);
            return stores;
        }
        catch
        {
            await records.DisposeAsync();
            if (documents is not null)
                await documents.DisposeAsync();
            throw;
        }
    }

    public MessageCipher OpenCipher(Func<TimeSpan> monotonic, ILoggingAdapter log)
    {
        MessageCipher cipher = EncryptionKeyFile.Open(
            _path, monotonic, error => MeshLog.PreferencesNotWritten.To(log, _path, error.Message), out string? damage);
        if (damage is not null)
            MeshLog.StateDamaged.To(log, damage);
        return cipher;
    }

    public void Dispose()
    {
        _unused?.Dispose();
        _state.Dispose();
    }

    private PeerState OpenExclusive()
    {
        try
        {
            return MayBeTakenOver ? UnstartedStateDirectories.Open(_path) : PeerState.Open(_path);
        }
        catch (IOException error) when (PeerState.IsInUse(error))
        {
            throw new IOException($"{error.Message}, or set MeshOptions.ShareStatePath if both are replicas of a service", error);
        }
    }

    private void WatchUnusedDirectories(SharedStatePath shared, MeshView view, ILoggingAdapter log)
    {
        _unused = new UnusedStateDirectories(shared, _number, Report, damage => MeshLog.RecordsDamaged.To(log, damage));
        _unused.Start(_timers);

        void Report(string[] problems)
        {
            foreach (string problem in problems.Except(view.Queue.UnusedDirectories, StringComparer.Ordinal))
                MeshLog.MessagesStranded.To(log, problem);
            view.Queue.UnusedDirectories = problems;
            view.Endpoints.Context?.Mesh.Monitor?.Tell(new MonitorProtocol.Review(), ActorRefs.NoSender);
        }
    }

    private async Task<SqliteRecordStorage> OpenRecordsAsync(MeshSettings settings, IMeshClock clock, ILoggingAdapter log)
    {
        SqliteRecordOptions options = new()
        {
            Sync = settings.Dht.Sync,
            MaxFileBytes = settings.Dht.FileBytes,
            ClockMayBeAhead = true,
            MayOpenLater = true,
            HasExisted = _state.HadRecords,
        };
        SqliteRecordStorage records = await SqliteRecordStorage.OpenAsync(Path.Combine(_path, SqliteRecordStorage.FileName), options, clock.UtcNow);
        if (records.Fault is { } inUse)
            MeshLog.RecordsInUse.To(log, inUse);
        return records;
    }

    private SqliteDocumentStorage OpenDocuments(MeshSettings settings, HeapGuard? heap, ILoggingAdapter log)
    {
        SqliteRecordOptions options = new() { Sync = settings.Dht.Sync, MaxFileBytes = settings.Dht.FileBytes };
        SqliteDocumentStorage documents = SqliteDocumentStorage.Of(
            Path.Combine(_path, SqliteDocumentStorage.FileName), options, warning => MeshLog.RecordsDamaged.To(log, warning));
        documents.RefuseIndex = heap is null ? null : heap.RefuseIndex;
        documents.ReleasesReserve = _isRoom;
        return documents;
    }
}

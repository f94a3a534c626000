using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>A state directory in the file system.</summary>
internal sealed class DiskStateDirectory : IStateDirectory
{
    private readonly string _path;
    private readonly bool _isRoom;
    private readonly PeerState _state;
    private readonly RosterFiles _roster;
    private string? _sharedName;

    /// <param name="isShared">Whether to take a numbered directory below the path.</param>
    public DiskStateDirectory(string path, bool isRoom, bool isShared)
    {
        _isRoom = isRoom;
        if (isShared)
        {
            Shared = new SharedStatePath(path);
            (Number, _state) = Shared.TakeFirstFree();
            _path = Shared.PathOf(Number);
        }
        else
        {
            _path = path;
            _state = OpenExclusive();
        }

        _roster = new RosterFiles(_path);
    }

    /// <summary>Null unless replicas share the configured path.</summary>
    public SharedStatePath? Shared { get; }

    /// <summary>Its number in <see cref="Shared"/>.</summary>
    public int Number { get; }

    public IPeerKey Key => _state.Key;

    public IPreferenceStore Preferences => _state;

    public IRosterStore Roster => _roster;

    // Whether it is one of the UnstartedStateDirectories until its mesh starts. A room starts at once, and a replica takes another one.
    private bool MayBeTakenOver => !_isRoom && Shared is null;

    public PeerOptions ApplyTo(PeerOptions options)
    {
        if (Shared is null)
            return options;
        _sharedName = options.Name;
        return OptionsOf(Number, options);
    }

    /// <summary>The options with the path and the name of one of the shared directories.</summary>
    public PeerOptions OptionsOf(int number, PeerOptions options) => options with
    {
        StatePath = Shared!.PathOf(number),
        Name = _sharedName is null ? null : SharedStatePath.NameOf(_sharedName, number),
    };

    public void OnStarting(ILoggingAdapter log)
    {
        if (MayBeTakenOver)
            UnstartedStateDirectories.Start(_path, _state);
        if (Shared is not null)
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
            documents = OpenDocuments(settings, view.Runtime.Heap, log);
            StateBackup backup = new(_path, _state, _roster, view.Managed, records, documents, clock);
            DiskStores stores = new(_path, records, documents, backup, usesLan: settings.Lan is not null, log);
            foreach (string loss in stores.Losses)
                MeshLog.RecordsDamaged.To(log, $"{loss} (reported until pigeon store clear-losses)");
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

    public void Dispose() => _state.Dispose();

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

    private async Task<SqliteRecordStorage> OpenRecordsAsync(MeshSettings settings, IMeshClock clock, ILoggingAdapter log)
    {
        SqliteRecordOptions options = new()
        {
            Sync = settings.Dht.Sync,
            MaxFileBytes = settings.Dht.FileBytes,
            ClockMayBeAhead = true,
            MayOpenLater = true,
            HasExisted = _state.HadRecords,
            SharesCache = _isRoom,
        };
        SqliteRecordStorage records = await SqliteRecordStorage.OpenAsync(Path.Combine(_path, SqliteRecordStorage.FileName), options, clock.UtcNow);
        if (records.Fault is { } inUse)
            MeshLog.RecordsInUse.To(log, inUse);
        return records;
    }

    private SqliteDocumentStorage OpenDocuments(MeshSettings settings, HeapGuard? heap, ILoggingAdapter log)
    {
        SqliteRecordOptions options = new() { Sync = settings.Dht.Sync, MaxFileBytes = settings.Dht.FileBytes, SharesCache = _isRoom };
        SqliteDocumentStorage documents = SqliteDocumentStorage.Of(
            Path.Combine(_path, SqliteDocumentStorage.FileName), options, warning => MeshLog.RecordsDamaged.To(log, warning));
        documents.RefuseIndex = heap is null ? null : heap.RefuseIndex;
        documents.ReleasesReserve = _isRoom;
        return documents;
    }
}

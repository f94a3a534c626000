using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Event;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>A simulated state directory, in memory. It outlasts the runs of its peer.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The record storage holds only managed memory.")]
internal sealed class VirtualStateDirectory(IPeerKey key, VirtualDisk disk)
{
    private readonly KeptRecords _records = new();
    private readonly LanMemory _lan = new();
    private PeerPreferences _preferences = PeerPreferences.Empty;
    private byte[]? _encryptionKeys;
    private string? _members;
    private Run? _owner;

    public IPeerKey Key => key;

    /// <summary>The documents and durable messages.</summary>
    public VirtualDisk Disk => disk;

    public VirtualRosterStore Roster { get; } = new();

    public bool IsFull
    {
        get => disk.IsFull;
        set
        {
            disk.IsFull = value;
            Roster.IsFull = value;
        }
    }

    public long Bytes => disk.DocumentBytes + disk.QueueBytes + Roster.Log.Sum(record => (long)record.Length);

    /// <summary>Opens the directory for a new run of the peer.</summary>
    /// <param name="scheduler">Runs the writes of the preferences.</param>
    public IStateDirectory Open(TaskScheduler scheduler, Func<Random> newRandom)
    {
        _owner = new Run(this, scheduler, newRandom);
        return _owner;
    }

    /// <summary>Records a crash: nothing that the current run writes from now on is kept.</summary>
    public void Crash()
    {
        _owner = null;
        disk.Crash();
    }

    /// <returns>An action that restores the present content. Encryption keys rotate, so a backup counts as having none.</returns>
    public Action BackUp()
    {
        Action restoreDisk = disk.BackUp();
        Action restoreRoster = Roster.BackUp();
        PeerPreferences preferences = _preferences;
        return () =>
        {
            restoreDisk();
            restoreRoster();
            _encryptionKeys = null;

            // As in a real restore, because the backup may be older than the choice to disable fallback.
            _preferences = _preferences.AllowGlobalFallback == false ? preferences.WithFallback(allow: false) : preferences;
        };
    }

    /// <summary>The directory as one run sees it.</summary>
    private sealed class Run(VirtualStateDirectory directory, TaskScheduler scheduler, Func<Random> newRandom) : IStateDirectory, IPreferenceStore
    {
        public IPeerKey Key => directory.Key;

        public IRosterStore Roster => directory.Roster;

        public PeerPreferences Preferences { get; private set; } = directory._preferences;

        public bool HasLostPreferences => false;

        public TaskScheduler Scheduler => scheduler;

        IPreferenceStore IStateDirectory.Preferences => this;

        private bool IsOwner => directory._owner == this;

        public void OnStarting(ILoggingAdapter log)
        {
            // A simulated directory is never damaged or exposed.
        }

        public void Save(PeerPreferences preferences)
        {
            Preferences = preferences;
            if (IsOwner)
                directory._preferences = preferences;
        }

        public void DisableFallbackInPlace() => Save(Preferences.WithFallback(allow: false));

        public Task<IStateStores> OpenStoresAsync(MeshView view, MeshSettings settings, IMeshClock clock, ILoggingAdapter log) =>
            Task.FromResult<IStateStores>(new Stores(directory, new MemberTable(directory._members, SaveMembers), clock));

        public MessageCipher OpenCipher(Func<TimeSpan> monotonic, ILoggingAdapter log)
        {
            EncryptionKey[] keys = directory._encryptionKeys is { } saved ? EncryptionKeyFile.Decode(saved) : [];
            return new MessageCipher(keys, SaveKeys, newRandom()) { Monotonic = monotonic };
        }

        public void Dispose()
        {
            if (IsOwner)
                directory._owner = null;
        }

        private void SaveMembers(string content)
        {
            if (IsOwner && !directory.IsFull)
                directory._members = content;
        }

        private void SaveKeys(IReadOnlyList<EncryptionKey> keys)
        {
            if (IsOwner)
                directory._encryptionKeys = EncryptionKeyFile.Encode(keys);
        }
    }

    private sealed class Stores(VirtualStateDirectory directory, MemberTable members, IMeshClock clock) : IStateStores
    {
        public IRecordStorage Records => directory._records;

        public IDocumentStorage Documents { get; } = directory.Disk.Open();

        public LanMemory Lan => directory._lan;

        public MemberTable Members => members;

        public Diagnosis? Fault => directory.IsFull ? new("the disk is full") : null;

        public Diagnosis? Shortage => null;

        public ImmutableArray<string> Losses => [];

        public ImmutableArray<string> ClearLosses() => [];

        // The simulated key and stores have no file format, so the archive has only its manifest, and a real peer refuses to restore it.
        public async Task<MeshBackup> BackUpAsync(PeerId self, Stream destination, CancellationToken stop)
        {
            MeshBackup backup = new(self, DateTimeOffset.FromUnixTimeMilliseconds(clock.UtcNow.ToUnixTimeMilliseconds()));
            using MemoryStream archive = new();
            await BackupArchive.WriteAsync(archive, backup, files: [], stop);
            CopyOnThisThread(archive, destination);
            return backup;
        }

        public ValueTask DisposeAsync() => Documents.DisposeAsync();

        // An asynchronous write to a file would complete on the thread pool, outside the world.
        private static void CopyOnThisThread(MemoryStream archive, Stream destination)
        {
            archive.WriteTo(destination);
            destination.Flush();
        }
    }

    // A mesh clears a plain MemoryRecordStorage when it leaves a network.
    private sealed class KeptRecords : IRecordStorage
    {
        private readonly MemoryRecordStorage _memory = new();

        public ValueTask<IRecordStore> OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice = 0, int slices = 1) =>
            _memory.OpenAsync(rules, bounds, now, slice, slices);

        public ValueTask DisposeAsync() => _memory.DisposeAsync();
    }
}

using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Backs up the state directory of a running peer, and reports the damage that it finds as losses.</summary>
internal sealed class StateBackup(
    string directory, PeerState state, RosterFiles roster, ManagedNetwork? managed, SqliteRecordStorage records, SqliteDocumentStorage documents,
    IMeshClock clock)
{
    // The key is written once, so a backup can have it although the file is damaged later.
    private readonly byte[] _key = StateFiles.Read(Path.Combine(directory, PeerState.KeyFileName));

    /// <inheritdoc cref="MeshStatus.StorageLosses" />
    public ImmutableArray<string> Losses => documents.Losses.Losses.AddRange(records.Losses.Losses);

    public async Task<MeshBackup> WriteAsync(PeerId self, Stream destination, CancellationToken stop)
    {
        DateTimeOffset now = DateTimeOffset.FromUnixTimeMilliseconds(clock.UnixTime);
        await using DatabaseSnapshot ofDocuments = await TakeAsync(documents.TakeSnapshotAsync());
        await using DatabaseSnapshot ofRecords = await TakeAsync(records.TakeSnapshotAsync());
        await ofDocuments.CheckAsync(documents.Losses).WaitAsync(stop);
        await ofRecords.CheckAsync(records.Losses).WaitAsync(stop);

        // The keys and the roster are read after the snapshots, so that they cover everything in them.
        List<(string Name, Stream Content)> files = [];
        foreach (string name in BackupArchive.SmallFiles)
        {
            byte[]? content = name switch
            {
                PeerState.PreferencesFileName => state.Preferences.Encode().ToArray(),      // the file may have been damaged since it was saved
                RosterFiles.LogName when managed is not null => await ReadRosterAsync(managed, stop),
                _ => Verify(name, await ReadAsync(name, stop)),
            };
            if (content is not null)
                files.Add((name, new MemoryStream(content)));
        }

        MeshBackup backup = new(self, now) { Losses = Losses };
        await BackupArchive.WriteAsync(
            destination, backup, [.. files, (SqliteRecordStorage.FileName, ofRecords), (SqliteDocumentStorage.FileName, ofDocuments)], stop);
        return backup;
    }

    private static async Task<DatabaseSnapshot> TakeAsync(Task<DatabaseSnapshot> snapshot)
    {
        try
        {
            return await snapshot;
        }
        catch (RecordStorageException error)
        {
            throw new MeshException(MeshErrors.StoreFull, $"no backup was made, because {error.Message}");
        }
    }

    // A peer cannot start with a damaged key or profile. The loss also keeps this backup from replacing an earlier one.
    private byte[]? Verify(string name, byte[]? content)
    {
        string path = Path.Combine(directory, name);
        if (name == PeerState.KeyFileName && !_key.AsSpan().SequenceEqual(content))
        {
            documents.Losses.Add($"'{path}' is damaged or missing; new backups still have the key, so stop this peer only to restore one");
            return _key;
        }

        bool isProfile = name == RosterFiles.ProfileName && managed is not null;
        if (isProfile && !IsJson(content))
            documents.Losses.Add($"'{path}' is damaged or missing, also in this backup; take it from an earlier one before this peer restarts");
        return content;
    }

    private static bool IsJson(byte[]? content) => content is not null && RawJson.TryParse(content, ProtocolLimits.Default, out _, out _);

    // Only a record that is still being appended may be left out. Damage found at the start counts until a member has supplied the rest.
    private async Task<byte[]?> ReadRosterAsync(ManagedNetwork network, CancellationToken stop)
    {
        long stored = roster.StoredLength;
        bool lacksRecords = roster.Warning is not null && !network.HasCompared;
        byte[]? log = await ReadAsync(RosterFiles.LogName, stop);
        int intact = RosterFiles.IntactLength(log);
        if (intact >= stored && !lacksRecords)
            return log?[..intact];
        documents.Losses.Add(
            $"'{Path.Combine(directory, RosterFiles.LogName)}' is damaged or missing, also in this backup; restart this peer while another "
            + "member is running, or take that file from an earlier backup");
        return log;
    }

    private async Task<byte[]?> ReadAsync(string name, CancellationToken stop)
    {
        string path = Path.Combine(directory, name);
        if (!File.Exists(path))
            return null;
        await using FileStream file = new(PrivateFiles.OpenUnlocked(path), FileAccess.Read);
        using MemoryStream content = new();
        await file.CopyToAsync(content, stop);
        return content.ToArray();
    }
}

using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors;

/// <summary>The state directory of a running peer as a whole: reports its losses, and backs it up.</summary>
internal sealed class StateStores(string directory, SqliteRecordStorage records, SqliteDocumentStorage documents, TimeProvider time)
{
    /// <inheritdoc cref="MeshStatus.StorageLosses" />
    public ImmutableArray<string> Losses => documents.Losses.Losses.AddRange(records.Losses.Losses);

    public ImmutableArray<string> ClearLosses()
    {
        try
        {
            return [.. documents.Losses.Clear(), .. records.Losses.Clear()];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new MeshException(MeshErrors.StoreFull, $"the losses cannot be cleared ({error.Message}); check the permissions of '{directory}'");
        }
    }

    public async Task<MeshBackup> BackUpAsync(PeerId self, Stream destination, CancellationToken stop)
    {
        DateTimeOffset now = DateTimeOffset.FromUnixTimeMilliseconds(time.GetUtcNow().ToUnixTimeMilliseconds());
        await using DatabaseSnapshot ofDocuments = await TakeAsync(documents.TakeSnapshotAsync());
        await using DatabaseSnapshot ofRecords = await TakeAsync(records.TakeSnapshotAsync());
        await ofDocuments.CheckAsync(documents.Losses).WaitAsync(stop);
        await ofRecords.CheckAsync(records.Losses).WaitAsync(stop);

        // The keys and the roster are read after the snapshots, so that they cover everything in them.
        List<(string Name, Stream Content)> files = [];
        foreach (string name in BackupArchive.SmallFiles)
        {
            if (await ReadAsync(name, stop) is { } content)
                files.Add((name, new MemoryStream(content, 0, name == RosterFiles.LogName ? RosterFiles.IntactLength(content) : content.Length)));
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

    private async Task<byte[]?> ReadAsync(string name, CancellationToken stop)
    {
        string path = Path.Combine(directory, name);
        if (name != PeerState.KeyFileName && !File.Exists(path))
            return null;
        await using FileStream file = new(PrivateFiles.OpenUnlocked(path), FileAccess.Read);
        using MemoryStream content = new();
        await file.CopyToAsync(content, stop);
        return content.ToArray();
    }
}

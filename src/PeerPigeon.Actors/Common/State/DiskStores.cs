using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>The databases and the cache files in the state directory of a running peer.</summary>
internal sealed class DiskStores : IStateStores
{
    private readonly string _directory;
    private readonly SqliteRecordStorage _records;
    private readonly SqliteDocumentStorage _documents;
    private readonly StateBackup _backup;
    private readonly BackgroundFile? _lanFile;
    private readonly BackgroundFile _membersFile;

    public DiskStores(
        string directory, SqliteRecordStorage records, SqliteDocumentStorage documents, StateBackup backup, bool usesLan, ILoggingAdapter log)
    {
        _directory = directory;
        _records = records;
        _documents = documents;
        _backup = backup;
        if (usesLan)
        {
            _lanFile = new BackgroundFile(
                Path.Combine(directory, LanFile.FileName), StateFiles.MaxBytes,
                error => MeshLog.LanTrouble.To(log, $"{LanFile.FileName} cannot be written: {error.Message}"));
        }

        _membersFile = new BackgroundFile(
            Path.Combine(directory, MemberTableFile.Name), MemberTableFile.MaxBytes,
            error => MeshLog.PreferencesNotWritten.To(log, directory, error.Message));
        Lan = _lanFile is null ? new LanMemory() : LanFile.Open(_lanFile);
        Members = new MemberTable(_membersFile.Content, _membersFile.Write);
    }

    public IRecordStorage Records => _records;

    public IDocumentStorage Documents => _documents;

    public LanMemory Lan { get; }

    public MemberTable Members { get; }

    public Diagnosis? Fault => _records.Diagnosis ?? _documents.Fault;

    public Diagnosis? Shortage => _documents.Shortage;

    public ImmutableArray<string> Losses => _backup.Losses;

    public ImmutableArray<string> ClearLosses()
    {
        try
        {
            return [.. _documents.Losses.Clear(), .. _records.Losses.Clear()];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new MeshException(MeshErrors.StoreFull, $"the losses cannot be cleared ({error.Message}); check the permissions of '{_directory}'");
        }
    }

    public Task<MeshBackup> BackUpAsync(PeerId self, Stream destination, CancellationToken stop) => _backup.WriteAsync(self, destination, stop);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_membersFile.CloseAsync(), _lanFile?.CloseAsync() ?? Task.CompletedTask);
        await _records.DisposeAsync();
        await _documents.DisposeAsync();
    }
}

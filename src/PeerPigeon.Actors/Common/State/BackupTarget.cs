using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Puts a backup into a private file. An existing file is overwritten only by a complete backup that supersedes it.</summary>
internal static class BackupTarget
{
    /// <param name="write">Writes the backup to a stream.</param>
    /// <exception cref="IOException">The file cannot be written, or what was written is not an intact backup.</exception>
    public static async Task<MeshBackup> WriteAsync(string path, Func<Stream, Task> write, CancellationToken stop)
    {
        if (FindFault(path) is { } fault)
            throw new IOException($"'{path}' {fault}; choose another file");
        string partial = $"{path}.{Path.GetFileNameWithoutExtension(Path.GetRandomFileName())}.partial";
        try
        {
            await using (FileStream file = PrivateFiles.Create(partial, FileMode.CreateNew, inherits: false))
            {
                await write(file);
                file.Flush(flushToDisk: true);
            }

            MeshBackup backup;
            await using (FileStream written = File.OpenRead(partial))
                backup = await BackupArchive.VerifyAsync(written, stop);
            backup = await KeepPreviousAsync(path, backup, stop);
            PrivateFiles.Move(partial, path, overwrite: true);
            PrivateFiles.FlushDirectoryOf(path);
            return backup;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            string reason = error is InvalidDataException ? $"the new backup was discarded, because {error.Message}" : error.Message.TrimEnd('.');
            throw new IOException($"'{path}' was not written, and an earlier file is unchanged: {reason}", error);
        }
        finally
        {
            if (File.Exists(partial))
                File.Delete(partial);
        }
    }

    /// <summary>Why a backup cannot be written to a full path; null if it can be tried.</summary>
    public static string? FindFault(string path) => Path.GetDirectoryName(path) switch
    {
        _ when Directory.Exists(path) => "is a directory",
        var parent when !Directory.Exists(parent) => "is in a directory that does not exist",
        "/dev" or "/dev/fd" => "is a device",
        var parent when File.Exists(Path.Join(parent, PeerState.KeyFileName)) && StateRestore.IsStateFile(Path.GetFileName(path)) =>
            "is a file of a state directory",
        _ => null,
    };

    // After a disk replacement or a salvage, a scheduled backup would otherwise overwrite the only copy of what is missing.
    private static async Task<MeshBackup> KeepPreviousAsync(string path, MeshBackup backup, CancellationToken stop)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 })
            return backup;
        MeshBackup? previous;
        await using (FileStream file = File.OpenRead(path))
            previous = await BackupArchive.PeekAsync(file, stop);
        if (previous?.PeerId == backup.PeerId && backup.Losses.All(previous.Losses.Contains))
            return backup;
        string kept = StateFiles.FreeName($"{path}.previous");
        PrivateFiles.Move(path, kept);
        return backup with { PreviousPath = kept, PreviousPeerId = previous?.PeerId == backup.PeerId ? null : previous?.PeerId };
    }
}

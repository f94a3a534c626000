using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Replaces the state files of a directory with those of a backup, and keeps the former ones in a subdirectory.</summary>
/// <remarks>
/// The name of the staging directory records the progress. Once it is complete, whatever locks the directory next finishes an interrupted
/// restore, so that no peer starts with files of two states.
/// </remarks>
internal static class StateRestore
{
    private const string Extracting = "restore.partial", Complete = "restore.complete", MovingIn = "restore.moving", Former = "restore.former";

    private static readonly string[] Companions = ["", "-wal", "-confirmed", "-shm", "-journal", ".salvaged"];

    private static IEnumerable<string> StateFileNames =>
        BackupArchive.SmallFiles.Concat(BackupArchive.Databases.SelectMany(name => Companions.Select(suffix => name + suffix)));

    public static bool IsStateFile(string name) =>
        StateFileNames.Append(PeerState.LockFileName).Concat(["recovery.key", RosterFiles.RecoveryName])
            .Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a directory has a restore that <see cref="Finish"/> would complete.</summary>
    public static bool IsPendingIn(string? directory) =>
        directory is not null && (Directory.Exists(Path.Combine(directory, Complete)) || Directory.Exists(Path.Combine(directory, MovingIn)));

    /// <inheritdoc cref="IPeerPigeonMesh.RestoreAsync" />
    public static async Task<MeshBackup> RunAsync(string file, string directory, CancellationToken stop)
    {
        try
        {
            await using FileStream source = OpenBackup(file);
            MeshBackup backup = await BackupArchive.VerifyAsync(source, stop);
            await using FileStream exclusive = PeerState.Lock(directory);
            await StageAsync(source, directory, stop);
            PeerId? former = PeerState.FindKeyId(directory);
            PeerId? restored = PeerState.FindKeyId(Path.Combine(directory, Complete));
            return backup with { PreviousPath = Finish(directory), PreviousPeerId = former == restored ? null : former };
        }
        catch (InvalidDataException error)
        {
            string remedy = error.Message == BackupArchive.Compressed ? "decompress it first" : "use another backup";
            throw new InvalidDataException($"nothing was restored from '{file}': {error.Message}; {remedy}", error);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException($"{error.Message.TrimEnd('.')}; restore as the user that runs the peer", error);
        }
    }

    /// <summary>Completes a restore that has been staged, or discards a partial one. The caller holds the directory's lock.</summary>
    /// <returns>The directory with the former state; null if there was none.</returns>
    public static string? Finish(string directory)
    {
        if (Directory.Exists(PathOf(Extracting)))
            Directory.Delete(PathOf(Extracting), recursive: true);
        if (Directory.Exists(PathOf(Complete)))
        {
            foreach (string name in StateFileNames.Where(name => File.Exists(PathOf(name))))
            {
                PrivateFiles.CreateSubdirectory(PathOf(Former));
                MoveDurably(PathOf(name), Path.Combine(PathOf(Former), name));
            }

            Rename(PathOf(Complete), PathOf(MovingIn));
        }

        if (!Directory.Exists(PathOf(MovingIn)))
        {
            if (Directory.Exists(PathOf(Former)) && Directory.GetFileSystemEntries(PathOf(Former)) is [])
                Directory.Delete(PathOf(Former));
            return null;
        }

        foreach (string file in Directory.GetFiles(PathOf(MovingIn)))
            MoveDurably(file, PathOf(Path.GetFileName(file)));

        // A reserve proves that there was a database, so that its loss is reported even before the first write.
        string documents = PathOf(SqliteDocumentStorage.FileName);
        if (new FileInfo(documents) is { Exists: true, Length: > 0 } && !File.Exists(DiskReserve.PathOf(documents)))
            PrivateFiles.Create(DiskReserve.PathOf(documents), FileMode.CreateNew).Dispose();
        string? kept = Directory.Exists(PathOf(Former)) ? StateFiles.FreeName(PathOf("before-restore")) : null;
        if (kept is not null)
            Rename(PathOf(Former), kept);
        Directory.Delete(PathOf(MovingIn));
        return kept;

        string PathOf(string name) => Path.Combine(directory, name);
    }

    private static FileStream OpenBackup(string file)
    {
        try
        {
            return File.OpenRead(file);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(
                $"the account '{Environment.UserName}' cannot read the backup '{file}'; give it a copy, or on Linux restore as root", error);
        }
    }

    private static async Task StageAsync(FileStream source, string directory, CancellationToken stop)
    {
        string staging = Path.Combine(directory, Extracting);
        try
        {
            PrivateFiles.CreateSubdirectory(staging);
            await BackupArchive.ExtractAsync(source, staging, stop);
            CheckKey(staging);
            KeepFallbackDisabled(directory, staging);

            // Create this directory before the rename commits the restore, so that a full disk fails the restore instead of the next start.
            if (StateFileNames.Any(name => File.Exists(Path.Combine(directory, name))))
                PrivateFiles.CreateSubdirectory(Path.Combine(directory, Former));
            Rename(staging, Path.Combine(directory, Complete));
        }
        catch (IOException error)
        {
            // An error that wraps another has its own remedy.
            string remedy = error.InnerException is null ? $"; '{directory}' needs {(source.Length >> 20) + 1} MiB of free space" : "";
            throw new IOException($"nothing was restored: {error.Message.TrimEnd('.')}{remedy}", error);
        }
        finally
        {
            if (Directory.Exists(staging))
                Directory.Delete(staging, recursive: true);
        }
    }

    // The backup may be older than the choice to disable fallback.
    private static void KeepFallbackDisabled(string directory, string staging)
    {
        if (PeerState.FindPreferences(directory) is { AllowGlobalFallback: false } current
            && PeerState.FindPreferences(staging) is { } restored && current.Ids.Intersect(restored.Ids).Any())
            StateFiles.Write(Path.Combine(staging, PeerState.PreferencesFileName), restored.WithFallback(allow: false).Encode().Span, replace: true);
    }

    private static void CheckKey(string staging)
    {
        try
        {
            PeerState.ReadKey(staging).Dispose();
        }
        catch (Exception error) when (error is InvalidDataException or FileNotFoundException)
        {
            throw new InvalidDataException($"its {PeerState.KeyFileName} holds no key that this version can read", error);
        }
    }

    private static void MoveDurably(string from, string to)
    {
        PrivateFiles.Move(from, to);
        PrivateFiles.FlushDirectoryOf(to);
    }

    private static void Rename(string from, string to)
    {
        PrivateFiles.MoveDirectory(from, to);
        PrivateFiles.FlushDirectoryOf(to);
    }
}

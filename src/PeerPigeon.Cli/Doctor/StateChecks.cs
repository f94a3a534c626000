using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Checks a state directory and its disk, without changing the peer's files.</summary>
internal static class StateChecks
{
    private const long MinFreeBytes = 100L << 20;
    private const long RecommendedFreeBytes = 1L << 30;

    /// <summary>Whether a state directory can hold a database, is private and has room, and whether its key and databases are intact.</summary>
    public static IReadOnlyList<Finding> Run(string directory)
    {
        string path = Path.GetFullPath(directory);
        try
        {
            PrivateFiles.CreateDirectory(path);
            DirectoryOwner.RefuseLinks(path, StateExclusion.IsStateEntry);
            string probe = Path.Combine(path, $".pigeon-doctor-{Path.GetRandomFileName()}");
            using (FileStream file = new(probe, FileMode.CreateNew, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose))
            {
                file.Write(new byte[4096]);
                file.Flush(flushToDisk: true);
            }

            SqliteNative.Probe($"{probe}.db");
        }
        catch (RecordStorageException refused)
        {
            return [Finding.Error("state", $"no database can be opened in '{path}'", refused.Message)];
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return [
                Finding.Error(
                    "state", $"state directory '{path}' cannot be written: {refused.Message}",
                    "check its permissions, free space, or choose another directory with --state")];
        }

        Finding[] files =
        [
            CheckAccess(path),
            .. CheckDatabase(
                Path.Combine(path, SqliteRecordStorage.FileName),
                file => RecordFile.FindDamage(file, PeerState.HasCreatedRecords(path, PeerState.FindPreferences(path)))),
            .. CheckDatabase(Path.Combine(path, SqliteDocumentStorage.FileName), DocumentFile.FindDamage),
        ];
        if (DiskSpace.AvailableIn(path) is not { } free)
            return [.. files, Finding.Warning("disk", $"the free space in '{path}' is unknown", "keep the state directory on a local disk")];
        string room = $"{free / (double)(1 << 20):0} MiB free in '{path}'";
        return
        [
            .. files,
            free < MinFreeBytes ? Finding.Error(
                "disk", $"{room}; at least {MinFreeBytes >> 20} MiB are needed", "free space there, or lower peerpigeon.dht.store.file-bytes")
                : free < RecommendedFreeBytes ? Finding.Warning(
                    "disk", $"{room}; the record database can grow to 1 GiB", "free space there, or lower peerpigeon.dht.store.file-bytes")
                : Finding.Ok("disk", room),
        ];
    }

    private static Finding CheckAccess(string path)
    {
        try
        {
            if (File.Exists(Path.Combine(path, PeerState.KeyFileName)))
                PeerState.ReadKey(path).Dispose();
        }
        catch (Exception refused) when (refused is IOException or InvalidDataException)
        {
            return Finding.Error("state", $"the key in '{path}' cannot be loaded", refused.Message);
        }

        if (DirectoryOwner.FindFilesOfRoot(path, IsNeededByPeer).FirstOrDefault() is { } file)
        {
            return Finding.Warning(
                "state", $"'{file}' belongs to root, so the directory's owner cannot run this peer", $"run chown -R --reference='{path}' '{path}'");
        }

        return PrivateFiles.IsExposed(path)
            ? Finding.Warning("state", $"ordinary users can read state directory '{path}'", "limit it to the peer's account, SYSTEM and Administrators")
            : Finding.Ok("state", $"state directory '{path}' can be written");
    }

    private static bool IsNeededByPeer(string name) => StateRestore.IsStateFile(name) && name != ManagedSetup.RecoveryKeyName;

    private static List<Finding> CheckDatabase(string file, Func<string, string?> findDamage)
    {
        const string Check = "database";
        string remedy = ProblemCodes.Describe(MeshStatus.Problem.DamagedState).Remedy;
        List<Finding> found = [.. new LossReport(file, static _ => { }).Losses.Select(loss => Finding.Warning(Check, loss, remedy))];
        try
        {
            if (findDamage(file) is { } damage)
                found.Add(Finding.Error(Check, $"'{file}' is damaged: {damage}", "start the peer, which keeps the valid rows, or restore a backup"));
            else if (File.Exists(file))
                found.Add(Finding.Ok(Check, $"'{file}' is intact"));
        }
        catch (RecordStorageException refused) when (SqliteFaults.IsInUse(refused))
        {
            found.Add(Finding.Ok(Check, $"'{file}' is in use, and was not checked") with { Remedy = "for a running peer, use --node URL" });
        }
        catch (Exception refused) when (refused is RecordStorageException or IOException or UnauthorizedAccessException)
        {
            found.Add(Finding.Error(Check, $"'{file}' cannot be checked", refused.Message));
        }

        return found;
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>A folder with the state directories <c>replica-1</c>, <c>replica-2</c> and so on (<see cref="MeshOptions.ShareStatePath"/>).</summary>
/// <remarks>
/// Each directory's own lock keeps it to one replica. The <em>folder lock</em> is held while a replica chooses a directory or looks into an unused
/// one. Otherwise, a starting replica could find its predecessor's directory locked by an onlooker, and leave the messages in it behind.
/// A replica that drains an unused directory puts a <em>drain mark</em> into it. A starting replica deletes the mark to get the directory back.
/// </remarks>
internal sealed class SharedStatePath(string root)
{
    public const int MaxReplicas = 1000;

    /// <summary>The number of the folder itself, which counts if a peer has used it as its state directory.</summary>
    public const int RootNumber = 0;

    private const string Prefix = "replica-", LockFileName = "replicas.lock", DrainMarkName = "draining";
    private const int RetryMilliseconds = 20, MaxLockAttempts = 500;

    // It ends before the other starting replicas give up the folder lock.
    private const int MaxReclaimAttempts = 400;

    private string LockFile => Path.Combine(root, LockFileName);

    /// <summary>The member name of the replica in a directory. Other members pin a name to an id, and both stay with the directory.</summary>
    public static string NameOf(string name, int number) =>
        number == RootNumber ? name : string.Create(CultureInfo.InvariantCulture, $"{name}-{number}");

    public string PathOf(int number) =>
        number == RootNumber ? root : Path.Combine(root, string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number}"));

    /// <summary>The numbers of the directories that exist, in ascending order.</summary>
    public int[] ListNumbers()
    {
        IEnumerable<int> numbered = Directory.EnumerateDirectories(root, $"{Prefix}*").Select(ParseNumber).OfType<int>();
        bool isRootUsed = File.Exists(Path.Combine(root, PeerState.KeyFileName));
        return [.. (isRootUsed ? numbered.Append(RootNumber) : numbered).Order()];
    }

    /// <summary>Locks the first directory that exists and is free or only being drained, or else creates one.</summary>
    /// <exception cref="IOException">All are in use, or the file system has no locks.</exception>
    public (int Number, PeerState State) TakeFirstFree()
    {
        PrivateFiles.CreateDirectory(root);
        DirectoryOwner.RefuseLinks(root, name => name == LockFileName || name.StartsWith(Prefix, StringComparison.Ordinal));
        using FileStream? folderLock = WaitForLock();
        if (folderLock is not null)
        {
            RequireLocking();
            DirectoryOwner.HandOver(folderLock.SafeFileHandle, folderLock.Name);
            File.SetLastWriteTimeUtc(folderLock.SafeFileHandle, MeshClock.SystemUtcNow.UtcDateTime);
        }

        foreach (int number in ListNumbers().Union(Enumerable.Range(1, MaxReplicas)).Where(TryReclaim))
        {
            try
            {
                return (number, PeerState.Open(PathOf(number)));
            }
            catch (IOException error) when (PeerState.IsInUse(error))
            {
                // A process without the folder lock was faster. Any other fault ends the start, because skipping would strand the messages.
            }
        }

        throw new IOException($"all {MaxReplicas} state directories in '{root}' are in use; give further replicas another StatePath");
    }

    /// <summary>Whether a directory is locked. Unlike opening it, this does not wait on Windows. The caller holds the folder lock.</summary>
    public bool IsInUse(int number)
    {
        string file = Path.Combine(PathOf(number), PeerState.LockFileName);
        if (!File.Exists(file))
            return false;
        using FileStream? probe = TryLock(file, FileMode.Open);
        return probe is null;
    }

    public bool HasDrainMark(int number) => File.Exists(DrainMarkOf(number));

    /// <summary>Marks a directory that the caller is about to drain. The caller holds the folder lock.</summary>
    public void AddDrainMark(int number)
    {
        RemoveDrainMark(number);
        File.Open(DrainMarkOf(number), FileMode.CreateNew).Dispose();
    }

    public void RemoveDrainMark(int number)
    {
        if (HasDrainMark(number))
            File.Delete(DrainMarkOf(number));
    }

    /// <summary>When a replica last took a directory. Until the next one does, the unused directories stay as they are.</summary>
    public DateTime ReadLastTakenAt() => File.GetLastWriteTimeUtc(LockFile);

    /// <summary>Takes the folder lock.</summary>
    /// <returns>Null after ten seconds, so that a frozen process cannot keep the others from starting.</returns>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "No actor and no simulation gets here, and a file lock has no wait.")]
    public FileStream? WaitForLock()
    {
        for (var attempt = 0; attempt < MaxLockAttempts; attempt++)
        {
            if (TryLock(LockFile, FileMode.OpenOrCreate) is { } file)
                return file;
            Thread.Sleep(RetryMilliseconds);
        }

        return null;
    }

    /// <summary>Deletes the directories that no replica is using, and the folder with the last one.</summary>
    /// <returns>Whether any directory was deleted.</returns>
    public bool DeleteUnused()
    {
        var hasDeleted = false;
        try
        {
            using (WaitForLock())
            {
                foreach (int number in ListNumbers().Where(TryReclaim))
                    hasDeleted |= TryDelete(PathOf(number));
            }

            if (ListNumbers().Length == 0)
            {
                File.Delete(LockFile);
                TryDelete(root);
            }
        }
        catch (DirectoryNotFoundException)
        {
            // The folder has never existed, or another replica has deleted it.
        }

        return hasDeleted;
    }

    private static FileStream? TryLock(string file, FileMode mode)
    {
        try
        {
            return new FileStream(file, mode, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException error) when (PeerState.IsInUse(error))
        {
            return null;
        }
    }

    private static bool TryDelete(string directory)
    {
        try
        {
            return StateDeletion.Delete(directory);
        }
        catch (IOException error) when (PeerState.IsInUse(error))
        {
            return false;
        }
    }

    private string DrainMarkOf(int number) => Path.Combine(PathOf(number), DrainMarkName);

    /// <summary>Ends the drain of a directory, if there is one.</summary>
    /// <returns>Whether the directory is free.</returns>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "No actor and no simulation gets here, and a file lock has no wait.")]
    private bool TryReclaim(int number)
    {
        int attempts = HasDrainMark(number) ? MaxReclaimAttempts : 0;
        RemoveDrainMark(number);
        for (; attempts > 0 && IsInUse(number); attempts--)
            Thread.Sleep(RetryMilliseconds);
        return !IsInUse(number);
    }

    private int? ParseNumber(string directory)
    {
        bool isNumber = int.TryParse(Path.GetFileName(directory).AsSpan(Prefix.Length), CultureInfo.InvariantCulture, out int number);
        return isNumber && number is > RootNumber and <= MaxReplicas && PathOf(number) == directory ? number : null;
    }

    // .NET ignores a lock that the file system does not support. Every replica would then take the first directory.
    private void RequireLocking()
    {
        using FileStream? second = TryLock(LockFile, FileMode.Open);
        if (second is not null)
        {
            throw new IOException(
                $"files in '{root}' cannot be locked, which ShareStatePath needs; use a local disk, and do not set System.IO.DisableFileLocking");
        }
    }
}

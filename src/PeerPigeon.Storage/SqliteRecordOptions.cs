namespace PeerPigeon.Storage;

/// <summary>The durability level of a commit. At either level, a killed process loses no acknowledged data.</summary>
public enum DiskSync
{
    /// <summary>
    /// Waits until the operating system has the data. A power failure or system crash may lose the last commits, but not corrupt the file.
    /// </summary>
    Normal,

    /// <summary>Waits until the data is flushed to disk, so that it survives a power failure.</summary>
    Full,
}

/// <summary>How records are kept on disk.</summary>
public sealed record SqliteRecordOptions
{
    /// <summary>How far a commit is flushed before it completes.</summary>
    /// <value>Default <see cref="DiskSync.Full"/>: one flush of the disk per group of commits.</value>
    public DiskSync Sync { get; init; } = DiskSync.Full;

    /// <summary>The maximum file size, excluding the log. Commits fail beyond it.</summary>
    /// <value>Bytes, default 1 GiB, at least 64 KiB.</value>
    public long MaxFileBytes
    {
        get;
        init => field = value >= 65_536
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "MaxFileBytes must be at least 65,536");
    } = 1L << 30;

    /// <summary>Changes of one store that may wait for the disk; beyond, new records are refused as if the store were full.</summary>
    /// <value>Records, default 16,384. With a larger value, a slow disk is noticed later.</value>
    public int MaxPending
    {
        get;
        init => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), value, "MaxPending must be positive");
    } = 16_384;

    /// <summary>Whether opening the file deletes only the records that had already expired a day before the newest was written.</summary>
    internal bool ClockMayBeAhead { get; init; }

    /// <summary>Whether a record file that another process has open is opened by a later read, instead of failing the start.</summary>
    internal bool MayOpenLater { get; init; }

    /// <summary>Whether an earlier run has created the file, so that a missing one is a loss.</summary>
    internal bool HasExisted { get; init; }

    /// <summary>Whether the file has a <see cref="SharedPageCache"/>, as those of rooms do.</summary>
    internal bool SharesCache { get; init; }

    /// <summary>The time without a commit after which the log is merged into the file.</summary>
    internal TimeSpan IdleDelay { get; init; } = TimeSpan.FromSeconds(3);
}

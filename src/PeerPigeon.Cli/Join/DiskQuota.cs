using PeerPigeon.Cli.Terminal;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Join;

/// <summary>Enforces the quota for received files in one directory: total size, file count and minimum free disk space.</summary>
/// <remarks>
/// Files that were moved or deleted no longer count. The usage starts at zero in each run, but the free space check always applies.
/// </remarks>
/// <param name="quotaBytes">The maximum total size.</param>
/// <param name="free">Returns the free disk space in bytes. If null, the operating system is queried.</param>
internal sealed class DiskQuota(string directory, long quotaBytes, Func<long>? free = null)
{
    /// <summary>The default of <c>--save-quota</c>.</summary>
    public const int DefaultQuotaGiB = 16;

    /// <summary>The maximum number of files. It bounds the search for an unused file name.</summary>
    public const int MaxFiles = 10_000;

    /// <summary>The disk space to keep free, 1 GiB, for the machine and for the peer's own records.</summary>
    public const long MinFreeBytes = 1L << 30;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _kept = new(StringComparer.Ordinal);
    private long _bytes;        // of completed files and of files in progress
    private int _inProgress;

    /// <summary>Starts accounting for another file.</summary>
    /// <param name="announced">The size that the sender announced, or null. It is checked, but not reserved.</param>
    /// <param name="continued">The partial file being resumed, whose bytes become part of the reservation.</param>
    /// <exception cref="IOException">There is no room. The message gives the reason and a fix.</exception>
    public Reservation Begin(long? announced, string? continued = null)
    {
        lock (_gate)
        {
            // The part counts until the checks have passed, because it stays on the disk if they fail.
            long written = continued is null ? 0 : PartialFiles.LengthOf(continued);
            bool isCounted = continued is not null && _kept.ContainsKey(continued);
            if (!isCounted && _kept.Count + _inProgress >= MaxFiles)
                ForgetRemovedFiles();
            if (!isCounted && _kept.Count + _inProgress >= MaxFiles)
                throw new IOException($"{MaxFiles:#,0} received files are in {directory}, which is the limit; move some elsewhere");
            Check(Math.Max(0, (announced ?? 0) - written));
            if (continued is not null && _kept.Remove(continued, out long counted))
                _bytes -= counted;
            _bytes += written;
            _inProgress++;
            return new(this) { Bytes = written };
        }
    }

    private void Add(Reservation part, long bytes, bool isWritten)
    {
        lock (_gate)
        {
            if (!isWritten)
                Check(bytes);
            _bytes += bytes;
            part.Bytes += bytes;
        }
    }

    private void End(Reservation part)
    {
        lock (_gate)
        {
            _inProgress--;
            if (part.KeptAs is { } path)
            {
                _bytes -= _kept.GetValueOrDefault(path);
                _kept[path] = part.Bytes;
            }
            else
            {
                _bytes -= part.Bytes;
            }
        }
    }

    private void Check(long more)
    {
        if (more > quotaBytes - _bytes)
            ForgetRemovedFiles();
        if (more > quotaBytes - _bytes)
        {
            throw new IOException(
                $"received files use {ProgressText.Bytes(_bytes)} of the {ProgressText.Bytes(quotaBytes)} quota in {directory}; move files elsewhere, or raise --save-quota");
        }

        long left = free?.Invoke() ?? DiskSpace.AvailableIn(directory) ?? long.MaxValue;
        if (more > left - MinFreeBytes)
            throw new IOException($"{ProgressText.Bytes(left)} are free in {directory}, and {ProgressText.Bytes(MinFreeBytes)} must stay free; free space there, or choose another directory with --save");
    }

    private void ForgetRemovedFiles()
    {
        foreach (string gone in _kept.Keys.Where(path => !File.Exists(path)).ToArray())
        {
            _bytes -= _kept[gone];
            _kept.Remove(gone);
        }
    }

    /// <summary>The quota used by one file. Disposing it releases the quota, unless the file was kept.</summary>
    internal sealed class Reservation(DiskQuota quota) : IDisposable
    {
        /// <summary>Where the file was kept; null: it was not.</summary>
        public string? KeptAs { get; set; }

        internal long Bytes { get; set; }

        /// <summary>Reserves quota for bytes that are about to be written.</summary>
        /// <exception cref="IOException">There is no room.</exception>
        public void Add(int bytes) => quota.Add(this, bytes, isWritten: false);

        /// <summary>Corrects the count to what is on the disk, after the partial file was accepted or truncated.</summary>
        public void SetWritten(long bytes) => quota.Add(this, bytes - Bytes, isWritten: true);

        public void Dispose() => quota.End(this);
    }
}

using PeerPigeon.Cli.Terminal;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Join;

/// <summary>What neighbours may put into one directory: so many bytes and files in all, and only while enough of the disk stays free.</summary>
/// <remarks>Files that were moved elsewhere or deleted count no more. A share begins anew
/// with each run; what stays free does not depend on it.</remarks>
/// <param name="directory">Where the files go.</param>
/// <param name="quotaBytes">Bytes in all.</param>
/// <param name="free">Tells the free bytes of the disk; null: the system does.</param>
internal sealed class DiskShare(string directory, long quotaBytes, Func<long>? free = null)
{
    /// <summary>GiB in all, 16, unless <c>--save-quota</c> says otherwise.</summary>
    public const int DefaultQuotaGiB = 16;

    /// <summary>Files in all, 10,000. More: names that are taken cost longer to get by.</summary>
    public const int MaxFiles = 10_000;

    /// <summary>Bytes of the disk that stay free, 1 GiB, for the machine and for the peer's own records.</summary>
    public const long MinFreeBytes = 1L << 30;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _kept = new(StringComparer.Ordinal);
    private long _bytes;        // of kept files and of those under way
    private int _underWay;

    /// <summary>Room for one more file.</summary>
    /// <param name="announced">Bytes that its sender says will come; null: it did not say. Nothing is set aside for them.</param>
    /// <param name="continued">The incomplete file that it continues, which no longer counts by itself.</param>
    /// <exception cref="IOException">There is none; the message says why, and what to do.</exception>
    public Part Begin(long? announced, string? continued = null)
    {
        lock (_gate)
        {
            if (continued is not null && _kept.Remove(continued, out long counted))
                _bytes -= counted;
            if (_kept.Count + _underWay >= MaxFiles)
                ForgetGone();
            if (_kept.Count + _underWay >= MaxFiles)
                throw new IOException($"{MaxFiles:#,0} files of neighbours are in {directory}, the most that are kept there; move some elsewhere");
            Check(Math.Max(0, announced ?? 0));
            _underWay++;
            return new(this);
        }
    }

    private void Add(Part part, long bytes, bool isWritten)
    {
        lock (_gate)
        {
            if (!isWritten)
                Check(bytes);
            _bytes += bytes;
            part.Bytes += bytes;
        }
    }

    private void End(Part part)
    {
        lock (_gate)
        {
            _underWay--;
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
            ForgetGone();
        if (more > quotaBytes - _bytes)
        {
            throw new IOException(
                $"neighbours have {ProgressText.Bytes(_bytes)} of the {ProgressText.Bytes(quotaBytes)} in {directory} that are theirs; move files elsewhere, or raise --save-quota");
        }

        long left = free?.Invoke() ?? DiskSpace.AvailableIn(directory) ?? long.MaxValue;
        if (more > left - MinFreeBytes)
            throw new IOException($"{ProgressText.Bytes(left)} are free in {directory}, and {ProgressText.Bytes(MinFreeBytes)} are to stay so; free space there, or name another directory with --save");
    }

    private void ForgetGone()
    {
        foreach (string gone in _kept.Keys.Where(path => !File.Exists(path)).ToArray())
        {
            _bytes -= _kept[gone];
            _kept.Remove(gone);
        }
    }

    /// <summary>The room of one file; given back when it is disposed, unless the file was kept.</summary>
    internal sealed class Part(DiskShare share) : IDisposable
    {
        /// <summary>Where the file was kept; null: it was not.</summary>
        public string? KeptAs { get; set; }

        internal long Bytes { get; set; }

        /// <summary>Takes room for what is about to be written.</summary>
        /// <exception cref="IOException">There is none.</exception>
        public void Add(int bytes) => share.Add(this, bytes, isWritten: false);

        /// <summary>Counts what is on the disk already.</summary>
        public void AddWritten(long bytes) => share.Add(this, bytes, isWritten: true);

        public void Dispose() => share.End(this);
    }
}

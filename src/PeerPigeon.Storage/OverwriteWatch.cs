using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>Notices when another program overwrites an open database or its log in place, as <c>cp</c> does.</summary>
/// <remarks>
/// Between two checkpoints, SQLite changes neither the file nor the header of its log, and shortens neither. Each checkpoint gives both a new
/// random number, so a few bytes identify their state. File times are no evidence, because <c>touch</c> changes them.
/// </remarks>
/// <param name="connection">The open database.</param>
/// <param name="watch">Owns the handle of the file.</param>
/// <param name="losses">Records the overwrite, because the next start cannot detect a copy that came with its own log.</param>
internal sealed class OverwriteWatch(SqliteConnection connection, string file, OpenFileWatch watch, LossReport losses) : IDisposable
{
    public static readonly Diagnosis Fault = new(
        "it or its log was overwritten while in use, as by a copy of a backup",
        "restart this peer to go on with that copy, or stop it and restore a backup");

    private SafeFileHandle? _log;
    private Sample? _ofFile, _ofLog;
    private bool _isOverwritten;

    /// <summary>Checks both files. Once true, it stays true, because SQLite may have cached pages of the other content.</summary>
    public bool IsOverwritten()
    {
        if (!_isOverwritten && (HasChanged(_ofFile) || HasChanged(_ofLog)))
            OnOverwritten();
        return _isOverwritten;
    }

    /// <summary>Remembers the file as it is after the start or a checkpoint. The log is about to begin again.</summary>
    /// <param name="isMerged">Whether the file must have the connection's stamp. That finds a copy which was made during the checkpoint.</param>
    public void WatchFile(bool isMerged)
    {
        _ofFile = null;
        _ofLog = null;
        try
        {
            (long offset, byte[] stamp) = LogStamp.Locate(connection);
            _ofFile = Sample.Take(watch.Reader, offset);
            if (isMerged && !_ofFile.Bytes.AsSpan().EndsWith(stamp))
                OnOverwritten();
        }
        catch (Exception error) when (error is SqliteException or IOException or UnauthorizedAccessException)
        {
            // The database works without the check, and the next checkpoint tries again.
        }
    }

    /// <summary>Remembers the log as it is after a commit.</summary>
    public void WatchLog()
    {
        try
        {
            _ofLog = _ofLog is { } known
                ? known with { Length = Math.Max(known.Length, RandomAccess.GetLength(known.File)) }
                : Sample.Take(_log ??= PrivateFiles.OpenUnlocked(LogFile.PathOf(file)), offset: 0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The commit has happened, and the next one tries again.
        }
    }

    public void Dispose() => _log?.Dispose();

    private void OnOverwritten()
    {
        _isOverwritten = true;
        losses.Add($"another file was copied over '{file}' or its log while it was in use; data that is newer than that copy may be lost");
    }

    private static bool HasChanged(Sample? known)
    {
        try
        {
            return known is not null && Sample.Take(known.File, known.Offset) is var now
                && (now.Length < known.Length || !now.Bytes.AsSpan().SequenceEqual(known.Bytes));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;      // a failed read says nothing about the content
        }
    }

    private sealed record Sample(SafeFileHandle File, long Offset, long Length, byte[] Bytes)
    {
        public static Sample Take(SafeFileHandle file, long offset)
        {
            var bytes = new byte[LogStamp.Bytes];
            _ = RandomAccess.Read(file, bytes, offset);
            return new(file, offset, RandomAccess.GetLength(file), bytes);
        }
    }
}

using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Join;

/// <summary>Saves incoming streams as files in one directory. It prevents path traversal and never overwrites a file.</summary>
internal sealed partial class FileReceiver : IDisposable
{
    /// <summary>The maximum file size, 4 GiB. Larger transfers are aborted, which limits the disk space that one stream can use.</summary>
    public const long MaxFileBytes = 4L << 30;

    // File systems allow 255 bytes, and the name of a partial file is longer than the final name.
    private const int MaxNameBytes = 200;

    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, Claim> _claims = new(StringComparer.Ordinal);
    private readonly PartialFiles _parts;
    private readonly IPeerPigeonMesh _mesh;
    private readonly string _directory;
    private readonly DiskQuota _quota;
    private readonly Transfers _transfers;
    private readonly Action<string> _show;
    private readonly AnsiColors _colors;
    private long _sweptAt;

    /// <param name="mesh">The mesh that receives the streams.</param>
    /// <param name="directory">The target directory. It is created if needed.</param>
    /// <param name="quotaBytes">The maximum total size of received files.</param>
    /// <param name="transfers">Tracks the progress of each file.</param>
    /// <param name="colors">The terminal colours.</param>
    /// <param name="free">Returns the free disk space in bytes. If null, the operating system is queried.</param>
    public FileReceiver(
        IPeerPigeonMesh mesh, string directory, long quotaBytes, Transfers transfers, Action<string> show, AnsiColors colors, Func<long>? free = null)
    {
        _mesh = mesh;
        _directory = Directory.CreateDirectory(directory).FullName;
        _transfers = transfers;
        _show = show;
        _colors = colors;
        _quota = new(_directory, quotaBytes, free);
        _parts = new(_directory, transfers.Time);
        Sweep(reportsAll: true);
        mesh.StreamReceived += OnStream;
    }

    /// <summary>Called with the path of each file that is on the disk.</summary>
    public Action<IncomingFile, string>? Saved { get; init; }

    public void Dispose() => _mesh.StreamReceived -= OnStream;

    /// <summary>
    /// Sanitizes a sender's file name: keeps its last segment, and removes characters that are unsafe for file systems or terminals.
    /// </summary>
    internal static string SafeName(string? remoteName, string id)
    {
        string last = (remoteName ?? "")[((remoteName ?? "").LastIndexOfAny(['/', '\\']) + 1)..];
        string safe = string.Concat(
            Printable.Of(last).Where(
                c => !char.IsControl(c)
                    && !Path.GetInvalidFileNameChars().Contains(c) && c is not ('\\' or ':' or '*' or '?' or '"' or '<' or '>' or '|')))
            .Trim();
        safe = Shorten(safe).TrimEnd('.', ' ');      // Windows drops dots and spaces at the end
        if (safe.Length == 0)
            return $"stream-{string.Concat(id.Where(char.IsAsciiLetterOrDigit).TakeLast(8))}";

        // Shells and tools run hidden files such as .bashrc and .env unasked. On Windows, NUL.txt and COM1 are devices.
        return safe[0] == '.' || DeviceName().IsMatch(safe) ? Shorten($"_{safe}").TrimEnd('.', ' ') : safe;
    }

    private string Label(PeerId peer) => _colors.Name(peer, _mesh.NameOf(peer));

    private static string Shorten(string safe)
    {
        string ending = Path.GetExtension(safe) is { Length: < 12 } extension ? extension : "";
        if (Encoding.UTF8.GetByteCount(safe) <= MaxNameBytes)
            return safe;
        int left = MaxNameBytes - Encoding.UTF8.GetByteCount(ending);
        return string.Concat(safe.EnumerateRunes().TakeWhile(rune => (left -= rune.Utf8SequenceLength) >= 0)) + ending;
    }

    /// <summary>Saves one file. Errors are displayed and do not affect other transfers.</summary>
    /// <param name="resumable">The partial file to resume, which is kept after a failure. Null if the transfer is not resumable.</param>
    /// <returns>Whether the file was saved.</returns>
    internal async Task<bool> TakeAsync(IncomingFile file, string? resumable = null)
    {
        string part = resumable ?? _parts.NewPath(file.Name);
        try
        {
            (string kept, long bytes) = await ReceiveAsync(file, part);
            _show($"{Label(file.Sender)} → you  {Path.GetFileName(kept)}, {ProgressText.Bytes(bytes)}, in {_directory}");
            Saved?.Invoke(file, kept);
            return true;
        }
        // .NET reports the file system's or the process's limit on file size (EFBIG) as an argument that is out of range.
        catch (Exception fault) when (fault is MeshException or IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            // The user can repair every fault but the file's size. The part stays in the quota, and is swept after a day.
            bool stays = fault is not FileTooLongException && resumable is not null && PartialFiles.LengthOf(part) > 0;
            if (!stays)
                PartialFiles.TryDelete(part);
            string rest = stays ? "; the transfer resumes if it is sent again within a day" : "";
            if (!file.IsSuperseded)
                _show(_colors.Fault($"! {file.Name} from {file.Sender.ToShortString()} was not saved: {Printable.Of(fault.Message)}{rest}"));
            return false;
        }
    }

    [GeneratedRegex(
        @"^(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[0-9¹²³]) *(\.|$)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex DeviceName();

    private void OnStream(object? sender, MeshStream stream) => _ = TakeAsync(stream);

    private async Task TakeAsync(MeshStream stream)
    {
        stream.ConfirmsManually = true;
        var file = new IncomingFile(stream.From, SafeName(stream.FileName, stream.Id), stream.TotalSize, stream.ReadAllAsync())
        {
            StreamId = stream.Id,
            ResumeAsync = part => stream.ResumeAsync(part),
        };
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // Only an authenticated sender may resume, because resuming reveals information about the partial file.
        string? part = stream is { IsProven: true, TotalSize: { } size } ? _parts.PathOf(stream.From, file.Name, size) : null;
        if (part is not null && !await TryClaimAsync(part, new(stream, file, done.Task)))
            part = null;
        SweepHourly();
        bool isKept = await TakeAsync(file, part);
        if (part is not null)
            _claims.TryRemove(part, out _);
        done.SetResult();
        if (isKept)
            stream.Confirm();
        else
            stream.Abort($"the receiver could not write the file to disk, or it exceeds {MaxFileBytes >> 30} GiB; once there is room, send it again");
    }

    // Abort an earlier stream that has stalled because its sender restarted. One that still progresses is another file of the same name and size.
    private async Task<bool> TryClaimAsync(string part, Claim claim)
    {
        if (_claims.TryGetValue(part, out Claim? earlier))
        {
            long before = earlier.Stream.BytesReceived;
            await _transfers.Time.WaitAtMostAsync(earlier.Done, StallTimeout);
            if (earlier.Stream.BytesReceived == before && before < earlier.Stream.TotalSize)
            {
                earlier.File.IsSuperseded = true;
                earlier.Stream.Abort("the sender restarted the transfer");
                await earlier.Done;
            }
        }

        return _claims.TryAdd(part, claim);
    }

    private async Task<(string Path, long Bytes)> ReceiveAsync(IncomingFile incoming, string part)
    {
        using Transfers.Transfer transfer = _transfers.Start($"from {incoming.Sender.ToShortString()}  {incoming.Name}", incoming.Size);
        if (incoming.Size > MaxFileBytes)
            throw new FileTooLongException();
        using DiskQuota.Reservation reservation = _quota.Begin(incoming.Size, continued: part);
        reservation.KeptAs = part;
        long length;
        await using (var file = new FileStream(part, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None))
        {
            length = await incoming.ResumeAsync(file);
            if (length > 0)
                _show($"{Label(incoming.Sender)}  {incoming.Name} resumes at {ProgressText.Bytes(length)}");
            reservation.SetWritten(length);
            transfer.Add(length);
            await foreach (ReadOnlyMemory<byte> chunk in incoming.Chunks)
            {
                if ((length += chunk.Length) > MaxFileBytes)
                    throw new FileTooLongException();
                reservation.Add(chunk.Length);
                await file.WriteAsync(chunk);
                transfer.Add(chunk.Length);
            }

            // The sender may delete its original as soon as it has the confirmation.
            await Task.Run(() => file.Flush(flushToDisk: true));
        }

        string kept = reservation.KeptAs = Keep(part, incoming.Name);

        // After a power cut, a file whose new name was lost would be swept as incomplete.
        await Task.Run(() => PrivateFiles.FlushDirectoryOf(kept));
        return (kept, length);
    }

    private void SweepHourly()
    {
        if (_transfers.Time.GetElapsedTime(_sweptAt) >= TimeSpan.FromHours(1))
            Sweep(reportsAll: false);
    }

    private void Sweep(bool reportsAll)
    {
        _sweptAt = _transfers.Time.GetTimestamp();
        try
        {
            foreach ((string name, long bytes, bool isRemoved) in _parts.Sweep().Where(part => reportsAll || part.IsRemoved))
            {
                string fate = isRemoved ? "removed, because it was not completed within a day" : "the transfer resumes if it is sent again";
                _show($"{Printable.Of(name)} is incomplete at {ProgressText.Bytes(bytes)}: {fate}");
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            _show(_colors.Fault($"! incomplete files in {_directory} cannot be listed: {Printable.Of(fault.Message)}"));
        }
    }

    // Use the first free name; several files with the same name may arrive at once.
    private string Keep(string part, string name)
    {
        string stem = Path.GetFileNameWithoutExtension(name);
        if (stem.EndsWith(".tar", StringComparison.OrdinalIgnoreCase))
            stem = Path.GetFileNameWithoutExtension(stem);
        for (var i = 1; ; i++)
        {
            string path = Path.Combine(_directory, i == 1 ? name : $"{stem} ({i}){name[stem.Length..]}");
            try
            {
                PrivateFiles.Move(part, path);
                return path;
            }
            catch (IOException) when (Path.Exists(path))
            {
            }
        }
    }

    private sealed class FileTooLongException() : IOException($"it exceeds {ProgressText.Bytes(MaxFileBytes)}, the limit for one file; split it");

    private sealed record Claim(MeshStream Stream, IncomingFile File, Task Done);
}

/// <summary>A file that is being received from a member.</summary>
/// <param name="Name">The sanitized file name.</param>
/// <param name="Size">The size that the sender announced, or null.</param>
/// <param name="Chunks">The content, starting at the offset that <see cref="ResumeAsync"/> returns.</param>
internal sealed record IncomingFile(PeerId Sender, string Name, long? Size, IAsyncEnumerable<ReadOnlyMemory<byte>> Chunks)
{
    public string? StreamId { get; init; }

    /// <summary>As <see cref="MeshStream.ResumeAsync"/>.</summary>
    public Func<Stream, Task<long>> ResumeAsync { get; init; } = static _ => Task.FromResult(0L);

    /// <summary>Whether a newer stream continues it, so that its end is not a failure.</summary>
    public bool IsSuperseded { get; set; }
}

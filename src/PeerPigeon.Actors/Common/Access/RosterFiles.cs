using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Keeps a managed network in a state directory: <c>network.json</c>, and the append-only <c>roster.log</c>.</summary>
/// <remarks>The log begins with <see cref="Magic"/>. Each record has its length and its CRC-32C, in four bytes each, before its content.</remarks>
internal sealed class RosterFiles(string directory) : IRosterStore
{
    public const string ProfileName = "network.json", LogName = "roster.log", RecoveryName = "recovery.pending";

    private const int HeadBytes = 8;

    private readonly string _profile = Path.Combine(directory, ProfileName), _log = Path.Combine(directory, LogName);
    private readonly string _recovery = Path.Combine(directory, RecoveryName);
    private long _length;
    private ReadOnlyMemory<byte> _uncopied;      // the damaged end of the log, until it has a copy

    /// <summary>Set if <see cref="ReadLog"/> has found damage, or no records for a member.</summary>
    public string? Warning { get; private set; }

    /// <summary>The length of the records that were read or have been appended. Any thread may read it.</summary>
    public long StoredLength => Interlocked.Read(ref _length);

    private static ReadOnlySpan<byte> Magic => "peerpigeon-roster 1\n"u8;

    public static bool ExistIn(string? directory) => directory is not null && File.Exists(Path.Combine(directory, ProfileName));

    /// <summary>The length of a log up to the first record that is damaged or still being appended.</summary>
    public static int IntactLength(ReadOnlyMemory<byte> log)
    {
        Split(log, out int end);
        return end;
    }

    public string? ReadProfile() => File.Exists(_profile) ? File.ReadAllText(_profile) : null;

    public void WriteProfile(string json) => StateFiles.Write(_profile, Encoding.UTF8.GetBytes(json), replace: true);

    public PendingRecovery? ReadRecovery() => File.Exists(_recovery) ? PendingRecovery.Parse(File.ReadAllText(_recovery)) : null;

    public void WriteRecovery(PendingRecovery? recovery)
    {
        try
        {
            if (recovery is not null)
                StateFiles.Write(_recovery, Encoding.UTF8.GetBytes(recovery.ToJson()), replace: true);
            else
                File.Delete(_recovery);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(error.Message, error);
        }
    }

    /// <exception cref="InvalidDataException">It is from a later version.</exception>
    public IReadOnlyList<ReadOnlyMemory<byte>> ReadLog()
    {
        ReadOnlyMemory<byte> all = File.Exists(_log) ? File.ReadAllBytes(_log) : default;
        if (all.Span.StartsWith(Magic[..^2]) && all.Length >= Magic.Length && all.Span[Magic.Length - 2] is > (byte)'1' and <= (byte)'9')
            throw new InvalidDataException($"'{_log}' was written by a later version; upgrade this peer");
        List<ReadOnlyMemory<byte>> records = Split(all, out int position);
        _length = position;
        _uncopied = all[position..];
        if (_uncopied.IsEmpty)
        {
            // The profile keeps its invitation until the log has the admission.
            if (records.Count == 0 && ReadProfile() is { } profile && SavedProfile.Parse(profile).Invitation is null)
                Warning = $"'{_log}' is empty or missing, so this peer is not a member until another one has sent it the roster";
            return records;
        }

        // A crash or a full disk during a write leaves such an end too, but that cannot be distinguished from damage.
        string fate;
        try
        {
            fate = $"was copied to '{CopyDamagedEnd()}'";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            fate = $"cannot be copied yet ({error.Message})";
        }

        Warning = $"'{_log}' is damaged after {records.Count} records; the rest {fate}, and is fetched from other members";
        return records;
    }

    public void Append(IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (ReadOnlyMemory<byte> record in records)
        {
            Span<byte> head = output.GetSpan(HeadBytes);
            BinaryPrimitives.WriteInt32BigEndian(head, record.Length);
            BinaryPrimitives.WriteUInt32BigEndian(head[sizeof(int)..], Checksum(record.Span));
            output.Advance(HeadBytes);
            output.Write(record.Span);
        }

        try
        {
            if (!_uncopied.IsEmpty)
                CopyDamagedEnd();
            if (_length == 0)
                StateFiles.Write(_log, Magic, replace: true);
            _length = Math.Max(_length, Magic.Length);
            using FileStream stream = new(_log, FileMode.Open, FileAccess.Write, FileShare.Read, bufferSize: 0);
            _length = WriteAt(stream, _length, output.WrittenSpan);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(error.Message, error);
        }
    }

    /// <summary>Replaces the end of a file, and returns its new length.</summary>
    internal static long WriteAt(FileStream stream, long position, ReadOnlySpan<byte> records)
    {
        stream.SetLength(position);
        stream.Position = position;
        try
        {
            stream.Write(records);
            stream.Flush(flushToDisk: true);
            return stream.Position;
        }
        catch (IOException)
        {
            // The caller reports that nothing was changed, so the records that did fit must not take effect at the next start.
            stream.SetLength(position);
            throw;
        }
    }

    // The copy of an earlier damage is kept. An incomplete copy of this one is replaced.
    private string CopyDamagedEnd()
    {
        string copy = $"{_log}.damaged";
        for (var number = 2; File.Exists(copy) && !_uncopied.Span.StartsWith(File.ReadAllBytes(copy)); number++)
            copy = $"{_log}.{number}.damaged";
        using (FileStream stream = PrivateFiles.Create(copy, FileMode.Create))
            WriteAt(stream, 0, _uncopied.Span);
        _uncopied = default;
        return copy;
    }

    private static List<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> log, out int end)
    {
        List<ReadOnlyMemory<byte>> records = [];
        end = log.Span.StartsWith(Magic) ? Magic.Length : 0;
        while (end > 0 && ReadRecord(log[end..]) is { } record)
        {
            records.Add(record);
            end += HeadBytes + record.Length;
        }

        return records;
    }

    private static ReadOnlyMemory<byte>? ReadRecord(ReadOnlyMemory<byte> rest)
    {
        if (rest.Length < HeadBytes || BinaryPrimitives.ReadInt32BigEndian(rest.Span) is not (> 0 and var length) || length > rest.Length - HeadBytes)
            return null;
        ReadOnlyMemory<byte> record = rest.Slice(HeadBytes, length);
        return Checksum(record.Span) == BinaryPrimitives.ReadUInt32BigEndian(rest.Span[sizeof(int)..]) ? record : default(ReadOnlyMemory<byte>?);
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        uint crc = uint.MaxValue;
        foreach (byte one in bytes)
            crc = BitOperations.Crc32C(crc, one);
        return ~crc;
    }
}

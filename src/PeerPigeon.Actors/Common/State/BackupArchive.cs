using System.Collections.Immutable;
using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>The format of a backup: a tar archive of a manifest and the state files, and then a block with the SHA-256 of that.</summary>
internal static class BackupArchive
{
    public const string Compressed = "it is compressed";

    private const string ManifestName = "peerpigeon-backup.json";
    private const int Version = 1, BlockBytes = 512, MaxManifestBytes = 4 << 20, BufferBytes = 1 << 16;

    /// <summary>The state files other than the databases. Only known names are copied, so that a recovery key is left out under any name.</summary>
    public static ImmutableArray<string> SmallFiles { get; } =
    [
        PeerState.KeyFileName, PeerState.PreferencesFileName, EncryptionKeyFile.FileName, RosterFiles.ProfileName, RosterFiles.LogName,
        LanFile.FileName, SqliteRecordStorage.FileName + LossReport.Extension, SqliteDocumentStorage.FileName + LossReport.Extension,
    ];

    public static ImmutableArray<string> Databases { get; } = [SqliteRecordStorage.FileName, SqliteDocumentStorage.FileName];

    public static async Task WriteAsync(Stream destination, MeshBackup backup, (string Name, Stream Content)[] files, CancellationToken stop)
    {
        JObject manifest = new()
        {
            ["version"] = Version, ["peer"] = backup.PeerId.ToString(), ["time"] = backup.Time.ToUnixTimeMilliseconds(),
            ["losses"] = new JArray(backup.Losses),
        };
        using var hash = SHA256.Create();
        await using (CryptoStream hashed = new(destination, hash, CryptoStreamMode.Write, leaveOpen: true))
        {
            // Not disposed after a failure, because it would write the end of the archive to a stream that may be broken.
            TarWriter tar = new(hashed, TarEntryFormat.Gnu, leaveOpen: true);
            foreach ((string name, Stream content) in files.Prepend((ManifestName, new MemoryStream(RawJson.From(manifest).Utf8.ToArray()))))
            {
                await tar.WriteEntryAsync(
                    new GnuTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = content, Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite, ModificationTime = backup.Time,
                    },
                    stop);
            }

            await tar.DisposeAsync();
        }

        await destination.WriteAsync(TrailerOf(hash.Hash!), stop);
        await destination.FlushAsync(stop);
    }

    /// <summary>Whether a file that begins with these bytes looks like a backup.</summary>
    public static bool IsBackup(ReadOnlySpan<byte> start) => start.StartsWith(Encoding.ASCII.GetBytes(ManifestName));

    /// <summary>Whether these bytes begin a file of gzip, zip, zstd, xz or bzip2.</summary>
    public static bool IsCompressed(ReadOnlySpan<byte> start) =>
        start is [0x1f, 0x8b, ..] or [0x50, 0x4b, 3, 4, ..] or [0x28, 0xb5, 0x2f, 0xfd, ..] or [0xfd, 0x37, 0x7a, 0x58, ..] or [0x42, 0x5a, 0x68, ..];

    /// <summary>Reads the manifest without verifying the file; null unless it begins like a backup that this version can read.</summary>
    public static async Task<MeshBackup?> PeekAsync(FileStream file, CancellationToken stop)
    {
        try
        {
            return await ReadManifestAsync(file, stop);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <exception cref="InvalidDataException">It is no backup, or not a complete and intact one of a known version.</exception>
    public static async Task<MeshBackup> VerifyAsync(FileStream file, CancellationToken stop)
    {
        if (!file.CanSeek)
            throw new InvalidDataException("it is not a regular file");
        MeshBackup backup = await ReadManifestAsync(file, stop);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[BufferBytes];
        file.Position = 0;
        for (long rest = file.Length - BlockBytes; rest > 0; rest -= BufferBytes)
        {
            Memory<byte> part = buffer.AsMemory(0, (int)Math.Min(rest, BufferBytes));
            await file.ReadExactlyAsync(part, stop);
            hash.AppendData(part.Span);
        }

        await file.ReadExactlyAsync(buffer.AsMemory(0, BlockBytes), stop);
        return buffer.AsSpan(0, BlockBytes).SequenceEqual(TrailerOf(hash.GetHashAndReset()))
            ? backup
            : throw new InvalidDataException("it is damaged or incomplete: its checksum does not match");
    }

    /// <summary>Writes the state files of a verified backup to an empty directory, and flushes them.</summary>
    /// <exception cref="InvalidDataException">It has an unknown file, or lacks one.</exception>
    public static async Task ExtractAsync(FileStream file, string directory, CancellationToken stop)
    {
        file.Position = 0;
        await using TarReader tar = new(file, leaveOpen: true);
        await tar.GetNextEntryAsync(copyData: false, stop);
        while (await tar.GetNextEntryAsync(copyData: false, stop) is { } entry)
        {
            bool hasKnownName = SmallFiles.Contains(entry.Name) || Databases.Contains(entry.Name);
            if (entry.EntryType != TarEntryType.RegularFile || !hasKnownName)
                throw new InvalidDataException("it contains a file that is no part of a state directory");
            await using FileStream target = PrivateFiles.Create(Path.Combine(directory, entry.Name), FileMode.CreateNew);
            await (entry.DataStream ?? Stream.Null).CopyToAsync(target, stop);
            target.Flush(flushToDisk: true);
        }

        if (Databases.Add(PeerState.KeyFileName).FirstOrDefault(name => !File.Exists(Path.Combine(directory, name))) is { } missing)
            throw new InvalidDataException($"it lacks {missing}");
        PrivateFiles.FlushDirectoryOf(Path.Combine(directory, PeerState.KeyFileName));
    }

    // A whole block, so that tar programs accept the file.
    private static byte[] TrailerOf(byte[] hash)
    {
        var block = new byte[BlockBytes];
        Encoding.ASCII.GetBytes($"sha256 {Convert.ToHexStringLower(hash)}\n", block);
        return block;
    }

    private static async Task<MeshBackup> ReadManifestAsync(FileStream file, CancellationToken stop)
    {
        // The name is checked first, because the tar reader would trust the sizes in the header of any file.
        var start = new byte[BlockBytes];
        file.Position = 0;
        int read = await file.ReadAtLeastAsync(start, BlockBytes, throwOnEndOfStream: false, stop);
        if (!IsBackup(start.AsSpan(0, read)))
            throw new InvalidDataException(IsCompressed(start) ? Compressed : "it is not a backup of a state directory");
        file.Position = 0;
        try
        {
            await using TarReader tar = new(file, leaveOpen: true);
            TarEntry? first = await tar.GetNextEntryAsync(copyData: false, stop);
            if (first is not { Length: <= MaxManifestBytes, DataStream: { } content })
                throw new FormatException();
            using StreamReader reader = new(content);
            var manifest = JObject.Parse(await reader.ReadToEndAsync(stop));
            var version = (int?)manifest["version"];
            if (version != Version)
                throw new NotSupportedException($"it has format {version}, and this version reads format {Version}");
            return new(PeerId.Parse((string?)manifest["peer"] ?? ""), DateTimeOffset.FromUnixTimeMilliseconds((long)manifest["time"]!))
            {
                Losses = [.. (manifest["losses"] as JArray ?? []).Select(loss => $"{loss}")],
            };
        }
        catch (Exception error) when (error is FormatException or JsonException or ArgumentException or OverflowException or EndOfStreamException
            or InvalidDataException or InvalidOperationException or NotSupportedException)
        {
            string reason = error is NotSupportedException ? error.Message : "it is damaged or incomplete: its manifest is unreadable";
            throw new InvalidDataException(reason, error);
        }
    }
}

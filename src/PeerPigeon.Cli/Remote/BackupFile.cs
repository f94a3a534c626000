using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads and writes the format of <c>pigeon store export</c>: JSON Lines between a header and an end line with a checksum.</summary>
internal static class BackupFile
{
    private const string Format = "peerpigeon-store";

    // Version 2 adds the field "bucket", which a reader of version 1 would ignore.
    private const int Version = 1, VersionWithBuckets = 2;

    private static readonly string[] Kinds = ["document", "map", "set", "counter"];

    public static JObject HeaderOf(BackupSource source, DateTimeOffset time, bool hasBuckets, bool hasCompared) => new()
    {
        ["format"] = Format,
        ["version"] = hasBuckets ? VersionWithBuckets : Version,
        ["peer"] = source.Peer,
        ["network"] = source.Network,
        ["time"] = time.ToUnixTimeMilliseconds(),
        ["alone"] = !hasCompared,
    };

    /// <summary>Whether an item is a shared document or a part of a collection, as opposed to a document with an owner.</summary>
    public static bool IsShared(JObject item) => NodeJson.Raw(item["space"]) is null or "shared";

    /// <summary>Writes the items. An existing file is replaced only when the new one is complete.</summary>
    /// <param name="path">The requested file.</param>
    /// <param name="header">From <see cref="HeaderOf"/>.</param>
    /// <param name="choosePath">Given the number of items, returns the file to replace, or null to discard them.</param>
    /// <returns>The number of items.</returns>
    /// <exception cref="CliException">It cannot be written.</exception>
    public static async Task<int> WriteAsync(string path, JObject header, IAsyncEnumerable<JObject> items, Func<int, Task<string?>> choosePath)
    {
        string partial = $"{path}.{Path.GetFileNameWithoutExtension(Path.GetRandomFileName())}.partial";
        var count = 0;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        try
        {
            await using (FileStream file = PrivateFiles.Create(partial, FileMode.CreateNew, inherits: false))
            {
                await file.WriteAsync(LineOf(header));
                await foreach (JObject item in items)
                {
                    byte[] line = LineOf(item);
                    hash.AppendData(line);
                    await file.WriteAsync(line);
                    count++;
                }

                await file.WriteAsync(LineOf(new() { ["end"] = count, ["sha256"] = Convert.ToHexStringLower(hash.GetHashAndReset()) }));
                file.Flush(flushToDisk: true);
            }

            if (await choosePath(count) is { } target)
                PrivateFiles.Move(partial, target, overwrite: true);
            PrivateFiles.FlushDirectoryOf(Path.GetFullPath(path));
            return count;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CliException(
                ExitCodes.UsageError,
                $"pigeon store export: '{CliOptions.Shown(path)}' cannot be written: {Printable.Of(error.Message.TrimEnd('.'))}; choose another file", error);
        }
        finally
        {
            if (File.Exists(partial))
                File.Delete(partial);
        }
    }

    /// <summary>Reads the items, each with its kind, name and value.</summary>
    /// <exception cref="CliException">The file is not an export, or is incomplete or modified.</exception>
    public static async IAsyncEnumerable<JObject> ReadAsync(FileInfo file, Action<JObject>? onHeader, [EnumeratorCancellation] CancellationToken stop)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        JObject? header = null;
        JObject? end = null;
        await foreach ((long number, string text) in LinesAsync(file, stop))
        {
            JObject json = Parse(text) ?? throw Bad(file, $"line {number} is not a JSON object");
            if (header is null)
            {
                CheckHeader(file, header = json);
                onHeader?.Invoke(header);
            }
            else if (end is not null)
                throw Bad(file, $"line {number} follows its end line");
            else if (json.ContainsKey("end"))
                end = json;
            else
            {
                hash.AppendData(Encoding.UTF8.GetBytes(text + "\n"));
                yield return IsItem(json) ? json : throw Bad(file, $"line {number} is not a document, field, element or counter");
            }
        }

        if (end is null)
            throw Bad(file, "it has no end line, so a part of it is missing");
        if (end["sha256"] is { } checksum && NodeJson.Raw(checksum) != Convert.ToHexStringLower(hash.GetHashAndReset()))
            throw Bad(file, "it has been changed (if on purpose, remove sha256 from its last line)");
    }

    private static async IAsyncEnumerable<(long Number, string Text)> LinesAsync(FileInfo file, [EnumeratorCancellation] CancellationToken stop)
    {
        await using Stream bytes = Open(file);
        await using var lines = TextLines.ReadAsync(bytes, NodeClient.MaxAnswerBytes, stop).GetAsyncEnumerator(stop);
        while (await MoveNextAsync())
            yield return (lines.Current.Number, lines.Current.Text.Trim());

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await lines.MoveNextAsync();
            }
            catch (MeshException refused)
            {
                throw Bad(file, refused.Message);
            }
        }
    }

    private static byte[] LineOf(JObject json) => Encoding.UTF8.GetBytes(JsonText.Of(json) + "\n");

    private static FileStream Open(FileInfo file)
    {
        try
        {
            FileStream stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.Read);
            Span<byte> start = stackalloc byte[32];
            start = start[..stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
            if (DescribeOtherFormat(start) is { } other)
            {
                stream.Dispose();
                throw Bad(file, other);
            }

            stream.Position = 0;
            return stream;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw Bad(file, $"it is not a readable, seekable file ({Printable.Of(error.Message.TrimEnd('.'))})");
        }
    }

    private static string? DescribeOtherFormat(ReadOnlySpan<byte> start)
    {
        if (BackupArchive.IsBackup(start))
            return "it is a backup of a state directory (use pigeon restore)";
        return BackupArchive.IsCompressed(start) ? "it is compressed (decompress it first)" : null;
    }

    private static JObject? Parse(string text)
    {
        try
        {
            return JsonText.Parse(text) as JObject;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static void CheckHeader(FileInfo file, JObject header)
    {
        if (NodeJson.Raw(header["format"]) != Format)
            throw Bad(file, "it has no export header");
        if (NodeJson.Number(header["version"]) is not (Version or VersionWithBuckets))
            throw Bad(file, $"it is not in format {Version} or {VersionWithBuckets}, which this version reads");
    }

    private static bool IsItem(JObject json) => Kinds.Contains(NodeJson.Raw(json["kind"])) && NodeJson.Raw(json["name"]) is not null
        && json.ContainsKey("value") && json["bucket"]?.Type is null or JTokenType.String && NodeJson.Raw(json["kind"]) switch
        {
            "document" => DocumentFields.Spaces.Contains(NodeJson.Raw(json["space"])),
            "map" => NodeJson.Raw(json["field"]) is not null,
            "counter" => NodeJson.Number(json["value"]) is not null && json["entries"] is null or JArray,
            _ => true,
        };

    private static CliException Bad(FileInfo file, string fault) => new(
        ExitCodes.UsageError, $"pigeon store import: nothing was imported from '{CliOptions.Shown(file.Name)}': {fault}; give a file that pigeon store export wrote");
}

/// <summary>The peer that an export comes from, and its home network.</summary>
internal sealed record BackupSource(string Peer, string? Network);

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary>Tracks what replacing an existing export would lose.</summary>
internal sealed class PreviousBackup
{
    // The items that the new export has not repeated, by a hash of their identity. Hashes keep the memory small.
    private readonly Dictionary<UInt128, (UInt128 Value, string Bucket, bool IsOwned, bool IsMissing)> _lost = [];
    private int _count;

    /// <summary>Null if the file does not say.</summary>
    public BackupSource? Source { get; private set; }

    /// <summary>Whether its peer had compared with nobody.</summary>
    public bool WasAlone { get; private set; }

    /// <summary>Whether the file is damaged, from a later version, or no export at all.</summary>
    public bool IsUnreadable { get; private set; }

    public bool IsEmpty => _count == 0;

    public bool LosesAnything => IsUnreadable || _lost.Count > 0;

    public bool LosesMostItems => _lost.Values.Count(item => item.IsMissing) * 2 > _count;

    /// <summary>Whether the new export lacks a document that the file's peer owned.</summary>
    public bool LosesOwned => _lost.Values.Any(item => item is { IsMissing: true, IsOwned: true });

    /// <summary>Whether the file has shared data that the new export has not repeated.</summary>
    public bool LosesShared => _lost.Values.Any(item => !item.IsOwned);

    /// <summary>The buckets in which the new export lacks an item, or has another value.</summary>
    public IEnumerable<string> ChangedBuckets =>
        _lost.Values.Select(item => item.Bucket).Concat(IsUnreadable ? ["default"] : []).Distinct(StringComparer.Ordinal);

    public static async Task<PreviousBackup> ReadAsync(string path, CancellationToken stop)
    {
        PreviousBackup previous = new();
        if (!File.Exists(path) || new FileInfo(path) is not { Length: > 0 } file)
            return previous;
        try
        {
            await foreach (JObject item in BackupFile.ReadAsync(file, previous.OnHeader, stop))
            {
                previous._lost[IdentityOf(item)] =
                    (HashOf(item["value"]!), NodeJson.Raw(item["bucket"]) ?? "default", !BackupFile.IsShared(item), true);
            }
        }
        catch (Exception error) when (error is CliException or IOException)
        {
            previous.IsUnreadable = true;
        }

        previous._count = previous._lost.Count;
        return previous;
    }

    /// <summary>Records an item of the new export, and returns it.</summary>
    public JObject Compare(JObject item)
    {
        UInt128 identity = IdentityOf(item);
        if (_lost.Remove(identity, out (UInt128 Value, string Bucket, bool IsOwned, bool IsMissing) old) && old.Value != HashOf(item["value"]!))
            _lost[identity] = old with { IsMissing = false };
        return item;
    }

    private void OnHeader(JObject header)
    {
        Source = NodeJson.Raw(header["peer"]) is { } peer ? new(peer, NodeJson.Raw(header["network"])) : null;
        WasAlone = NodeJson.Flag(header["alone"]);
    }

    private static UInt128 IdentityOf(JObject item) => HashOf(new JArray(
        ((string[])["bucket", "kind", "name", "space", NodeJson.Raw(item["kind"]) == "set" ? "value" : "field"]).Select(field => item[field])));

    private static UInt128 HashOf(JToken json) => BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(JsonText.Of(json))));
}

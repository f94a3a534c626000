using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>The buckets that a member keeps, and their quotas.</summary>
/// <param name="Names">The buckets that are listed by name.</param>
/// <param name="KeepsAll">Whether it also keeps every other bucket.</param>
internal sealed record BucketSettings(ImmutableArray<BucketName> Names, bool KeepsAll)
{
    public static BucketSettings Default { get; } = new([BucketName.Default], KeepsAll: false);

    /// <summary>The size limits by bucket name. The wildcard stands for each bucket that has none of its own.</summary>
    public ImmutableDictionary<string, long> Quotas { get; init; } = [];

    /// <summary>The number of buckets that a member which keeps all accepts from others.</summary>
    public int MaxCount { get; init; } = 1024;

    /// <summary>Whether it keeps any bucket besides the default one.</summary>
    public bool HasNamed => KeepsAll || Names.Any(name => !name.IsDefault);

    public bool Keeps(BucketName bucket) => KeepsAll || Names.Contains(bucket);

    /// <summary>Returns why a member cannot keep these buckets, or null if it can.</summary>
    public static string? Validate(IReadOnlyCollection<string> names)
    {
        IEnumerable<string?> errors = names.Where(name => name != BucketName.Wildcard).Select(BucketName.Validate);
        if (errors.FirstOrDefault(error => error is not null) is { } first)
            return first;
        int count = Of(names).Names.Count(name => !name.IsDefault);
        return count > AnnouncedBuckets.MaxCount
            ? $"{count} buckets are listed, and the limit is {AnnouncedBuckets.MaxCount}; list fewer, or keep all with '*'"
            : null;
    }

    /// <param name="chosen">The buckets of the mesh's options, which override the setting.</param>
    public static BucketSettings Read(SettingsReader read, IReadOnlyList<string>? chosen)
    {
        const string Path = "storage.bucket-bytes";
        IReadOnlyList<string> names = chosen ?? read.Texts("storage.buckets");
        if (Validate(names) is { } error)
            throw new ConfigurationException($"{(chosen is null ? "peerpigeon.storage.buckets" : nameof(MeshOptions.Buckets))}: {error}");
        return Of(names) with
        {
            Quotas = ImmutableDictionary<string, long>.Empty.SetItems(read.Entries(Path).Select(QuotaOf)),
            MaxCount = read.Count("storage.max-buckets", 1, DocumentMessage.MaxNumbers),
        };

        KeyValuePair<string, long> QuotaOf((string Name, string Value) entry) =>
            entry.Name != BucketName.Wildcard && BucketName.Validate(entry.Name) is { } bad
                ? throw new ConfigurationException($"peerpigeon.{Path}: {bad}")
                : new(Labels.NormalizeName(entry.Name), SettingsReader.SizeOf($"{Path}.\"{entry.Name}\"", entry.Value, 65_536, 1L << 40));
    }

    /// <summary>The named buckets for this member's announcement; null if it keeps none.</summary>
    public AnnouncedBuckets? Announce(NetworkCipher? cipher) =>
        KeepsAll ? AnnouncedBuckets.All : AnnouncedBuckets.Of(Names.Where(name => !name.IsDefault).Select(name => name.IdIn(cipher)));

    /// <summary>The error for using a bucket that is not kept.</summary>
    public MeshException NotKept(BucketName bucket) => new(
        MeshErrors.BucketNotKept,
        $"this peer does not keep bucket {Labels.Quote(bucket.Value)}; it keeps "
        + (Names.IsEmpty ? "none" : string.Join(", ", Names.Take(8).Select(name => Labels.Quote(name.Value))) + (Names.Length > 8 ? " and more" : ""))
        + ". Add the bucket to MeshOptions.Buckets, storage.buckets or --bucket, and restart the peer");

    private static BucketSettings Of(IReadOnlyCollection<string> names) =>
        new([.. names.Where(name => name != BucketName.Wildcard).Select(BucketName.Parse).Distinct()], names.Contains(BucketName.Wildcard));
}

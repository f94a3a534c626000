using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The settings under <c>peerpigeon.storage</c>.</summary>
internal sealed record DocumentSettings
{
    /// <summary>The defaults from <c>reference.conf</c>.</summary>
    public static DocumentSettings Default { get; } = Read(SettingsReader.Of(HoconConfig.Parse("")));

    /// <summary>The maximum size of a value, in bytes.</summary>
    public required long ValueBytes { get; init; }

    /// <summary>The maximum size of a document, summed over its parts.</summary>
    public required long DocumentBytes { get; init; }

    /// <summary>The storage limits per network.</summary>
    public required StoreBounds Store { get; init; }

    /// <summary>How long deletions and retired owners are remembered at least.</summary>
    public required TimeSpan DeletionsKept { get; init; }

    /// <summary>Bytes of entries that stay in memory when there is a state directory.</summary>
    public long CacheBytes { get; init; } = 8 << 20;

    /// <summary>How long a peer waits to catch up without receiving any entries.</summary>
    public TimeSpan CatchUpTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The buckets that this peer keeps.</summary>
    internal BucketSettings Buckets { get; init; } = BucketSettings.Default;

    /// <summary>The peers whose retirement of departed owners this peer obeys.</summary>
    internal ImmutableHashSet<PeerIdentity> Operators { get; init; } = [];

    internal static DocumentSettings Read(SettingsReader read, IReadOnlyList<string>? buckets = null)
    {
        var settings = new DocumentSettings
        {
            ValueBytes = read.Size("storage.value-bytes", 8192, 128 * 1024),      // a private network takes some of it for names
            DocumentBytes = read.Size("storage.document-bytes", 65_536, DocumentEntry.MaxDocumentBytes),
            Store = new(read.Count("storage.documents", 16, 100_000_000), read.Size("storage.bytes", 1 << 20, 1L << 40)),
            CacheBytes = read.Size("storage.cache-bytes", 65_536, 1L << 40),
            Buckets = BucketSettings.Read(read, buckets),
            Operators = [.. read.Texts("storage.operators").Select(OperatorOf)],
            CatchUpTimeout = read.Time("storage.catch-up-timeout"),
            DeletionsKept = read.Days("storage.deletions-kept", 365, 36_500),      // longer than DocumentOrder.DeletionLead
        };
        return settings;
    }

    private static PeerIdentity OperatorOf(string text) => PeerId.TryParse(text, out PeerId id) ? id : throw new ConfigurationException(
        $"peerpigeon.storage.operators holds {Labels.Quote(text)}, which is not a peer id; "
        + $"use the {PeerId.TextLength} characters from pigeon status");
}

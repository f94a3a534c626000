using PeerPigeon.Actors.Hosting;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Common;

/// <summary>Divides <c>peerpigeon.memory</c> among the stores, caches and buffers of a peer.</summary>
/// <remarks>
/// The shares are ceilings for features that are rarely all full at once, so they add up to more than the whole. <see cref="HeapGuard"/>
/// watches the total. The budget lowers only defaults, because an operator who has changed a limit knows the workload.
/// </remarks>
/// <param name="Bytes">The size of the budget.</param>
internal sealed record MemoryBudget(long Bytes)
{
    /// <summary>The size from which every limit has its default.</summary>
    public const long AmpleBytes = 2L << 30;

    public const string Remedy = "give the process more memory, or raise peerpigeon.memory if it is set";

    /// <summary>The memory of a document entry and of a waiting durable message, without their values.</summary>
    public const int EntryBytes = 768, MessageBytes = 1024;

    // Below it, a share would not hold the largest message.
    private const long MinBytes = 64 << 20;

    public static MemoryBudget Ample { get; } = new(AmpleBytes);

    /// <summary>The limit of each buffer for unread files and durable messages, unsent publications, and watched or unsaved documents.</summary>
    public long BufferBytes => Math.Min(64 << 20, Bytes / 16);

    /// <summary>The limit of the documents in one commit. Once loaded and encoded, even the smallest takes several kilobytes.</summary>
    public int EntriesPerCommit => (int)(BufferBytes / 4096);

    /// <summary>The limit of the buffers of all sessions that other members have opened.</summary>
    public long SessionBytes => Math.Min(256 << 20, Bytes / 4);

    public bool LimitsRecords { get; private init; }

    public bool LimitsDocuments { get; private init; }

    /// <summary>Reads the setting.</summary>
    /// <param name="processBytes">The value of <c>auto</c>, which also caps a configured size.</param>
    public static MemoryBudget Read(SettingsReader read, long processBytes) => new(Math.Clamp(
        processBytes, MinBytes,
        string.Equals(read.Text("memory"), "auto", StringComparison.OrdinalIgnoreCase) ? long.MaxValue : read.Size("memory", MinBytes, 1L << 50)));

    /// <summary>Lowers the limits to their shares.</summary>
    /// <param name="settings">The configured limits.</param>
    /// <param name="hasState">Whether the values of documents and durable messages are on disk.</param>
    public MeshSettings Apply(MeshSettings settings, bool hasState)
    {
        if (Bytes >= AmpleBytes)
            return settings;
        MeshSettings usual = MeshSettings.Parse(MeshSettings.Reference, PeerOptions.Unset);
        StoreBounds records = settings.Dht.Store with { MaxBytes = Fit(of => of.Dht.Store.MaxBytes * of.Dht.Shards, 8) / settings.Dht.Shards };
        StoreBounds documents = new(
            (int)Fit(of => of.Documents.Store.MaxRecords, 4 * EntryBytes),
            hasState ? settings.Documents.Store.MaxBytes : Fit(of => of.Documents.Store.MaxBytes, 4));
        return settings with
        {
            Memory = this with { LimitsRecords = records != settings.Dht.Store, LimitsDocuments = documents != settings.Documents.Store },
            Dht = settings.Dht with { Store = records },
            Documents = settings.Documents with { Store = documents, CacheBytes = Fit(of => of.Documents.CacheBytes, 32) },
            Durable = settings.Durable with
            {
                QueueBytes = hasState ? settings.Durable.QueueBytes : Fit(of => of.Durable.QueueBytes, 8),
                QueueWindow = (int)Fit(of => of.Durable.QueueWindow, 32 * MessageBytes),
            },
            Router = settings.Router with { InTransitBytes = Fit(of => of.Router.InTransitBytes, 32) },
            Gossip = settings.Gossip with { HistoryBytes = Fit(of => of.Gossip.HistoryBytes, 32) },
            Link = settings.Link with { BacklogBytes = Fit(of => of.Link.BacklogBytes, 16), QueueBytes = Fit(of => of.Link.QueueBytes, 32) },
            Messaging = settings.Messaging with
            {
                BacklogBytes = Fit(of => of.Messaging.BacklogBytes, 16), ReceiveBytes = Fit(of => of.Messaging.ReceiveBytes, 16),
            },
            Services = settings.Services with
            {
                BufferBytes = Fit(of => of.Services.BufferBytes, 16), BufferBytesPerMember = Fit(of => of.Services.BufferBytesPerMember, 32),
            },
        };

        long Fit(Func<MeshSettings, long> limit, int divisor) =>
            limit(settings) == limit(usual) ? Math.Min(limit(usual), Bytes / divisor) : limit(settings);
    }

    public override string ToString() => $"the memory budget of {Bytes >> 20} MiB";
}

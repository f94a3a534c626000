using PeerPigeon.Actors.Common;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors.Durable;

/// <summary>The settings of durable messages. Their keys are under <c>peerpigeon.storage</c>, beside those of documents.</summary>
internal sealed record DurableSettings
{
    /// <summary>The defaults from <c>reference.conf</c>.</summary>
    public static DurableSettings Default { get; } = Read(SettingsReader.Of(HoconConfig.Parse("")));

    /// <summary>Bytes of waiting durable messages, for each of: outgoing, incoming and in custody.</summary>
    public required long QueueBytes { get; init; }

    /// <summary>The part of <see cref="QueueBytes"/> that one sender may use; 0 for no fixed quota.</summary>
    public required long QueueSenderBytes { get; init; }

    /// <summary>The part of <see cref="QueueBytes"/> that one addressee may use; 0 for no fixed quota.</summary>
    public required long QueueAddresseeBytes { get; init; }

    /// <summary>How long a member may be absent until durable messages to all leave it out; zero for no limit.</summary>
    public required TimeSpan ForgetAbsentAfter { get; init; }

    /// <summary>The number of waiting durable messages that are indexed in memory, for each of: outgoing, incoming and in custody.</summary>
    public required int QueueWindow { get; init; }

    /// <summary>How long a due message may wait for a member that is present before that is a problem; zero for no limit.</summary>
    public required TimeSpan StallAfter { get; init; }

    public static DurableSettings Read(SettingsReader read) => new()
    {
        QueueBytes = read.Size("storage.queue-bytes", 65_536, 1L << 40),
        QueueSenderBytes = read.Size("storage.queue-sender-bytes", 0, 1L << 40),
        QueueAddresseeBytes = read.Size("storage.queue-addressee-bytes", 0, 1L << 40),
        ForgetAbsentAfter = read.Days("storage.forget-absent-after", 0, 36_500),
        QueueWindow = read.Count("storage.queue-window", 2, 100_000_000),
        StallAfter = read.TimeOrZero("storage.queue-stall-after"),
    };
}

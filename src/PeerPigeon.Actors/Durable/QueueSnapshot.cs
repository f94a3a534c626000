using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The usage of the queues and their warnings at one moment.</summary>
/// <param name="Usage">Computes the usage, with ages as of now. Null until the messages have been loaded.</param>
/// <param name="Warnings">Why an operator should look at the queues, such as a quota that is nearly reached, or messages that have failed.</param>
internal sealed record QueueSnapshot(Func<QueueUsage>? Usage, Diagnosis[] Warnings)
{
    public static QueueSnapshot NotLoaded { get; } = new(null, []);

    /// <summary>All <see cref="Warnings"/>; null if there is none.</summary>
    public string? Warning => Warnings is [] ? null : string.Join<Diagnosis>(". ", Warnings);
}

using PeerPigeon.Core;

namespace PeerPigeon.Actors.Durable;

/// <summary>Adds the messages that earlier runs have archived to the counts of <see cref="QueueDepth"/>.</summary>
/// <remarks>It reads in steps, so that a large archive delays neither the start nor other messages.</remarks>
/// <param name="context">The queues' network.</param>
/// <param name="table">Has the counts of addressees.</param>
/// <param name="consumers">Has those of work.</param>
/// <param name="counted">Called after each step.</param>
internal sealed class ArchivedOutcomes(QueueContext context, OutgoingTable table, ConsumerTable consumers, Action counted)
{
    private const int BlocksPerStep = 64, PauseMilliseconds = 100;

    /// <summary>Call it before this run archives a message, because those are counted already.</summary>
    public void Start()
    {
        if (table.Archive.LastBlock > 0)
            Count(after: 0, table.Archive.LastBlock);
    }

    private void Count(long after, long last)
    {
        IReadOnlyList<ArchiveBlock> blocks;
        try
        {
            blocks = context.Journal.Storage.Archive.ReadBlocks(context.Network, after, BlocksPerStep);
        }
        catch (IOException)
        {
            return;      // only statistics depend on it, and the next lookup reports the fault
        }

        foreach (ArchivedRow row in blocks.Where(block => block.Number <= last).SelectMany(block => block.Rows))
        {
            if (KeyArchive.Read(row.Number, row.Head) is not OutgoingMessage message || message.From != context.Self)
                continue;
            if (message.IsWork)
                consumers.Get(message.To).Counts.KeepOutcome(message.State);
            else
                table.CountArchived(message);
        }

        counted();
        if (blocks is [.., { Number: var reached }] && reached < last)
            context.SteadyDeadlines.Add(context.Steady + PauseMilliseconds, () => Count(reached, last));
    }
}

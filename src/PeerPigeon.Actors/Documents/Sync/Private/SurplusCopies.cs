using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Releases the private documents that this peer need not hold, once all their custodians have confirmed them on disk.</summary>
/// <remarks>Those custodians rank higher than this peer by facts that all members share, so two holders never rely on each other.</remarks>
/// <param name="custody">Knows the surplus and its custodians.</param>
/// <param name="queries">Asks the custodians.</param>
/// <param name="partners">Fetches versions that replace the surplus ones.</param>
/// <param name="release">Drops a version without reporting a deletion.</param>
internal sealed class SurplusCopies(
    StorageContext context, DocumentTable table, Custody custody, CopyQueries queries, Partners partners, Action<EntryHead> release)
{
    // The first delay outlasts the restart of a custodian, after which a substitute would have to fetch everything again.
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(10), MaxDelay = TimeSpan.FromHours(4);

    private readonly Queue<(PeerId Owner, ulong[] Places)> _pages = [];
    private TimeSpan _delay = FirstDelay;
    private bool _isRunning;

    /// <summary>Schedules a release if there is a surplus.</summary>
    public void Review()
    {
        if (!_isRunning && !context.Clock.IsRunning(this) && custody.Surplus.Any())
            context.Clock.Once(this, _delay, Begin);
    }

    private void Begin()
    {
        _isRunning = true;
        _delay = TimeSpan.FromTicks(Math.Min(2 * _delay.Ticks, MaxDelay.Ticks));
        Custody.Holding[] surplus = [.. custody.Surplus.Where(HasAgreedCustodians)];
        foreach (Custody.Holding holding in surplus.Take(Custody.MaxHandovers))
            holding.Handovers++;
        foreach (Custody.Holding holding in surplus)
        {
            IEnumerable<ulong[]> documents = holding.Heads.Where(custody.IsSurplus).Select(head => head.Place).Distinct().Order().Chunk(64);
            foreach (ulong[] places in documents)
                _pages.Enqueue((holding.Owner, places));
        }

        Next();
    }

    // In a network that exceeds the member list, only the servers are known to all. The owner might not find other custodians.
    private bool HasAgreedCustodians(Custody.Holding holding) => context.Transport.Network is { WasComplete: true } network
        && (network.Directory is not { IsPartial: true }
            || custody.ReliableCustodiansOf(holding.Owner).All(custodian => context.Memory.Keepers[custodian].IsServer));

    private void Next()
    {
        if (_pages.TryDequeue(out (PeerId Owner, ulong[] Places) page))
        {
            EntryHead[] documents = [.. page.Places.SelectMany(table.Entries.At).Where(Custody.Covers)];
            Ask(documents, new Queue<PeerId>(custody.ReliableCustodiansOf(page.Owner)), isConfirmed: false);
            return;
        }

        _isRunning = false;
        custody.OnHandedOver();
    }

    private void Ask(EntryHead[] documents, Queue<PeerId> custodians, bool isConfirmed)
    {
        if (documents.Length > 0 && custodians.TryDequeue(out PeerId custodian))
        {
            queries.AskAll(custodian, [.. documents.SelectMany(PlacesOf).Distinct()], isDiskNeeded: true, (confirmed, _) =>
            {
                ILookup<bool, EntryHead> byResult = documents.ToLookup(head => PlacesOf(head).All(confirmed.Contains));
                partners.Find(custodian)?.Incoming?.Fetch(byResult[false].Select(head => head.Place));
                Ask([.. byResult[true]], custodians, isConfirmed: true);
            });
            return;
        }

        foreach (EntryHead head in documents.Where(head => isConfirmed && head.IsHeld && custody.IsSurplus(head)))
        {
            release(head);
            _delay = FirstDelay;
        }

        context.Clock.Next(Next);
    }

    private IEnumerable<ulong> PlacesOf(EntryHead document) => table.PartsOf(document).Append(document).Select(head => head.Place);
}

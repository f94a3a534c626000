using Akka.Actor;
using PeerPigeon.Actors.Compatibility.Legacy;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.DhtProtocol;

namespace PeerPigeon.Actors.Internal.Features.Dht;

/// <summary>Runs the application's reads: queries native members, then legacy neighbours, and retries if possible holders did not respond.</summary>
internal sealed class RecordReads(
    DhtSettings settings,
    ApplicationCalls calls,
    RecordKeys keys,
    DhtLookups lookups,
    LegacyQueries legacy,
    AdoptedRecords adopted,
    IActorClock clock,
    DhtTicks ticks) : IDhtWork
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1.5);

    private readonly List<(MonotonicTime Due, PendingRead Read)> _retries = [];

    public bool IsWaiting => _retries.Count > 0;

    /// <summary>Reads a key; replies with <see cref="Got"/>.</summary>
    public void Get(Get get, IActorRef replyTo)
    {
        if (keys.TryFind(get.Name, get.Options, out DhtKey? key, out MeshProtocol.Refused? refused))
            calls.Begin(replyTo, call => TryLookUp(new PendingRead(key, call, clock.Now + settings.LookupTimeout), AskLegacy));
        else
            replyTo.Tell(refused);
    }

    public void Check(MonotonicTime now)
    {
        foreach ((MonotonicTime Due, PendingRead Read) retry in _retries.Where(retry => retry.Due <= now).ToArray())
        {
            _retries.Remove(retry);
            if (!TryLookUp(retry.Read, End))
                calls.Answer(retry.Read.Call, calls.TooBusy);
        }
    }

    private bool TryLookUp(PendingRead read, Action<PendingRead, DhtSearch, ProvenRecord?> then, bool includeUnreachable = false) =>
        lookups.TryStart(read.Key, read.Until - clock.Now, search => then(read, search, search.Best), includeUnreachable);

    private void AskLegacy(PendingRead read, DhtSearch search, ProvenRecord? best)
    {
        bool isAsked = best is null && legacy.TryAsk(read.Key, read.Until, found =>
        {
            if (found is not null)
                adopted.Adopt(found.Record, search.Lookup);
            End(read, search, found);
        });
        if (!isAsked)
            End(read, search, best);
    }

    // If nothing was found and a member did not respond, retry after a pause, during which members detect failed peers. If members were
    // skipped for being recently unresponsive, retry once and include them.
    private void End(PendingRead read, DhtSearch search, ProvenRecord? best)
    {
        if (best is null && search.Lookup.MissedSomebody && clock.Now + RetryDelay < read.Until)
        {
            _retries.Add((clock.Now + RetryDelay, read));
            ticks.Start();
            return;
        }

        bool mayAskSkipped = best is null && !search.Lookup.LeftOut.IsEmpty && clock.Now < read.Until;
        if (mayAskSkipped && TryLookUp(read, Answer, includeUnreachable: true))
            return;
        Answer(read, search, best);
    }

    // A lookup that timed out before the holders responded, or that refused their records for this peer's clock, must not report "not found".
    private void Answer(PendingRead read, DhtSearch search, ProvenRecord? best) => calls.Answer(
        read.Call,
        search.IsClockWrong ? new MeshProtocol.Refused(
            MeshErrors.Conflict,
            $"key '{read.Key.Name}' has a record whose time is more than 5 minutes off by this peer's clock; synchronize the clocks, then read again")
        : best is null && search.IsTimedOut ? calls.TimedOut
        : new Got(read.Key, best is { Record.IsTombstone: false } ? best : null));

    private sealed record PendingRead(DhtKey Key, long Call, MonotonicTime Until);
}

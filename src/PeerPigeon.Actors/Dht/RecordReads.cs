using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.DhtProtocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the application's reads: queries native members, then legacy neighbours, and retries if possible holders did not respond.</summary>
internal sealed class RecordReads(
    DhtSettings settings,
    ApplicationCalls calls,
    RecordKeys keys,
    DhtLookups lookups,
    LegacyQuestions legacy,
    AdoptedRecords adopted,
    IActorClock clock,
    DhtTicks ticks) : IDhtWork
{
    private static readonly TimeSpan RepeatPause = TimeSpan.FromSeconds(1.5);

    private readonly List<(DateTimeOffset Due, Reading Reading)> _repeats = [];

    public bool IsWaiting => _repeats.Count > 0;

    /// <summary>Reads a key; the asker gets <see cref="Got"/>.</summary>
    public void Get(Get get, IActorRef asker)
    {
        if (keys.TryFind(get.Name, get.Options, out DhtKey? key, out MeshProtocol.Refused? refused))
            calls.Begin(asker, call => TryLookUp(new(key, call, clock.Now + settings.LookupTimeout), AskLegacy));
        else
            asker.Tell(refused);
    }

    public void Check(DateTimeOffset now)
    {
        foreach ((DateTimeOffset Due, Reading Reading) repeat in _repeats.Where(repeat => repeat.Due <= now).ToArray())
        {
            _repeats.Remove(repeat);
            if (!TryLookUp(repeat.Reading, End))
                calls.Answer(repeat.Reading.Call, calls.TooBusy);
        }
    }

    private bool TryLookUp(Reading reading, Action<Reading, DhtSearch, ProvenRecord?> then, bool asksEverybody = false) =>
        lookups.TryStart(reading.Key, reading.Until - clock.Now, search => then(reading, search, search.Best), asksEverybody);

    private void AskLegacy(Reading reading, DhtSearch search, ProvenRecord? best)
    {
        bool isAsked = best is null && legacy.TryAsk(reading.Key, reading.Until, found =>
        {
            if (found is not null)
                adopted.Adopt(found.Record, search.Lookup);
            End(reading, search, found);
        });
        if (!isAsked)
            End(reading, search, best);
    }

    // If nothing was found and a member did not respond, retry after a pause, during which members detect failed peers. If members were
    // skipped for being recently unresponsive, retry once and include them.
    private void End(Reading reading, DhtSearch search, ProvenRecord? best)
    {
        if (best is null && search.Lookup.MissedSomebody && clock.Now + RepeatPause < reading.Until)
        {
            _repeats.Add((clock.Now + RepeatPause, reading));
            ticks.Start();
            return;
        }

        if (best is null && !search.Lookup.LeftOut.IsEmpty && clock.Now < reading.Until && TryLookUp(reading, Answer, asksEverybody: true))
            return;
        Answer(reading, search, best);
    }

    // A lookup that timed out before the holders responded must not report "not found".
    private void Answer(Reading reading, DhtSearch search, ProvenRecord? best) => calls.Answer(
        reading.Call, best is null && search.IsCut ? calls.TooSlow : new Got(reading.Key, best is { Record.IsTombstone: false } ? best : null));

    private sealed record Reading(DhtKey Key, long Call, DateTimeOffset Until);
}

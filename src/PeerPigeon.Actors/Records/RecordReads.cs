using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.DhtProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Runs the application's reads: queries native members, and then legacy neighbours.</summary>
/// <remarks>An empty result counts only if the holders of the key have been heard. Otherwise the read repeats, and fails at its deadline.</remarks>
internal sealed class RecordReads(
    DhtSettings settings,
    ApplicationCalls calls,
    RecordKeys keys,
    DhtLookups lookups,
    DhtMembers members,
    LostHolders lost,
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
            calls.Begin(replyTo, call => TryBegin(new PendingRead(key, call, clock.Now + settings.LookupTimeout, get.IsJoining)));
        else
            replyTo.Tell(refused);
    }

    public void Check(MonotonicTime now)
    {
        foreach ((MonotonicTime Due, PendingRead Read) retry in _retries.Where(retry => retry.Due <= now || retry.Read.HasJoined).ToArray())
        {
            _retries.Remove(retry);
            bool isStarted = retry.Read.WasJoining ? TryBegin(retry.Read) : TryLookUp(retry.Read, LookupReach.Nearest, End);
            if (!isStarted)
                calls.Answer(retry.Read.Call, calls.TooBusy);
        }
    }

    private bool TryBegin(PendingRead read) => TryLookUp(read with { WasJoining = read.IsJoining() }, LookupReach.Nearest, AskLegacy);

    private bool TryLookUp(PendingRead read, LookupReach reach, Action<PendingRead, DhtSearch, ProvenRecord?> then) =>
        lookups.TryStart(read.Key, read.Until - clock.Now, search => then(read, search, search.Best), reach);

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

    // Members that were skipped for being recently unresponsive get another chance before the read concludes anything.
    private void End(PendingRead read, DhtSearch search, ProvenRecord? best)
    {
        bool mayAskSkipped = best is null && !search.Lookup.MissedSomebody && !search.Lookup.LeftOut.IsEmpty && clock.Now < read.Until;
        if (!mayAskSkipped || !TryLookUp(read, LookupReach.WithUnreachable, Conclude))
            Conclude(read, search, best);
    }

    private void Conclude(PendingRead read, DhtSearch search, ProvenRecord? best)
    {
        if (best is not null || search.IsClockWrong || DoubtOf(read, search) is not { } doubt)
        {
            Answer(read, search, best);
            return;
        }

        bool mayWiden = !read.WasJoining && !read.HasWidened && clock.Now < read.Until;
        if (!mayWiden || !TryLookUp(read with { HasWidened = true }, LookupReach.Wide, OnWidened))
            Retry(read, doubt);

        void OnWidened(PendingRead widened, DhtSearch wide, ProvenRecord? found)
        {
            if (found is null)
                Retry(widened, doubt);
            else
                Answer(widened, wide, found);
        }
    }

    // Why the record may exist although the lookup has found nothing; null if it is absent.
    private MeshProtocol.Refused? DoubtOf(PendingRead read, DhtSearch search)
    {
        if (read.WasJoining)
            return calls.StillJoining;
        if (search.IsTimedOut || search.Lookup.MissedSomebody || !search.Lookup.LeftOut.IsEmpty)
            return calls.TimedOut;
        return lost.MayHide(read.Key.Position, members.Holders) ? calls.HolderLost : null;
    }

    // During the pause, members detect failed peers and restore copies.
    private void Retry(PendingRead read, MeshProtocol.Refused doubt)
    {
        if (clock.Now + RetryDelay >= read.Until)
        {
            calls.Answer(read.Call, doubt);
            return;
        }

        _retries.Add((clock.Now + RetryDelay, read));
        ticks.Start();
    }

    // A lookup that refused the holders' records for this peer's clock must not report "not found".
    private void Answer(PendingRead read, DhtSearch search, ProvenRecord? best) => calls.Answer(
        read.Call,
        search.IsClockWrong ? new MeshProtocol.Refused(
            MeshErrors.Conflict,
            $"key '{read.Key.Name}' has a record whose time is more than 5 minutes off by this peer's clock; synchronize the clocks, then read again")
        : new Got(read.Key, best is { Record.IsTombstone: false } ? best : null));

    private sealed record PendingRead(DhtKey Key, long Call, MonotonicTime Until, Func<bool> IsJoining)
    {
        /// <summary>Whether the peer was joining when the latest lookup began.</summary>
        public bool WasJoining { get; init; }

        /// <summary>Whether the read has had its one wide lookup.</summary>
        public bool HasWidened { get; init; }

        public bool HasJoined => WasJoining && !IsJoining();
    }
}

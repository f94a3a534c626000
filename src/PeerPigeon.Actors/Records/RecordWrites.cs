using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.DhtProtocol;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Runs the application's puts and deletes: looks up the current record, creates one that supersedes it, and sends that to its holders.
/// </summary>
internal sealed class RecordWrites(
    MeshContext mesh, ApplicationCalls calls, RecordKeys keys, DhtLookups lookups, OwnRecords own, RecordSpreading spreading, IActorClock clock)
{
    private readonly DhtSettings _settings = mesh.Settings.Dht;

    /// <summary>Writes a value; replies with <see cref="PutDone"/>.</summary>
    public void Put(Put put, IActorRef replyTo)
    {
        if (!keys.TryFind(put.Name, put.Options, out DhtKey? key, out Refused? refused))
        {
            replyTo.Tell(refused);
            return;
        }

        if (Refuse(put, key) is { } reason)
        {
            replyTo.Tell(reason);
            return;
        }

        calls.Begin(replyTo, call => lookups.TryStart(key, _settings.LookupTimeout, search =>
        {
            DhtRecord? best = search.Best?.Record;
            DhtRecord? first = key.IsFrozen && best is { IsTombstone: false } ? best : null;
            Refused? unwritable = Revise(ref put, key, search.Best);
            if (unwritable is not null)
                calls.Answer(call, unwritable);
            else if (first is not null && first.Value != put.Value)
                calls.Answer(call, RefusedAs(RecordVerdict.Frozen, key));
            else
                Publish(new PendingWrite(call, search.Lookup, (timestamp, version) => Make(put, key, timestamp, version, first?.Created)), best);
        }));
    }

    /// <summary>Deletes a value; replies with <see cref="PutDone"/>.</summary>
    public void Delete(Delete delete, IActorRef replyTo)
    {
        if (!keys.TryFind(delete.Name, delete.Options, out DhtKey? key, out Refused? refused))
        {
            replyTo.Tell(refused);
            return;
        }

        calls.Begin(replyTo, call => lookups.TryStart(key, _settings.LookupTimeout, search => Publish(
            new PendingWrite(call, search.Lookup, (timestamp, version) => DhtRecord.Tombstone(key, mesh.Self, timestamp, version)),
            search.Best?.Record)));
    }

    private Refused? Revise(ref Put put, DhtKey key, ProvenRecord? current)
    {
        try
        {
            if (current is null || put.Revise?.Invoke(current) is not { } value)
                return null;
            put = put with { Value = value };
            return Refuse(put, key);
        }
        catch (MeshException error)
        {
            return new(error.Code, error.Message);
        }
    }

    // Checks that do not depend on the current record; returns null if the value may be written.
    private Refused? Refuse(Put put, DhtKey key)
    {
        int bytes = put.Value.Utf8.Length;
        if (bytes > _settings.ValueBytes)
            return new(
                MeshErrors.TooLarge,
                $"value of {bytes} bytes exceeds the limit of {_settings.ValueBytes} bytes (dht.value-bytes); split it");
        if (key.Owner is { } owner && mesh.Ports.Key?.Id.SameBytes(owner) != true)
            return new(MeshErrors.NotOwner, $"key '{key.Name}' belongs to peer {owner}, and only its owner can write it; choose another key");
        if (put.Options.TimeToLive is { } ttl && (long)ttl.TotalMilliseconds is < 1 or > DhtRecord.LifetimeMs)
            return new(
                MeshErrors.BadContent, $"time to live {ttl} must be from 1 ms to 24 hours; omit it to have the record renewed while this peer runs");
        try
        {
            Make(put, key, clock.UnixTime, version: 1, created: null);
            return null;
        }
        catch (ArgumentException error)
        {
            return new(MeshErrors.BadContent, $"the value cannot be written: {error.MessageWithoutParamName()}");
        }
    }

    private DhtRecord Make(Put put, DhtKey key, long timestamp, long version, long? created)
    {
        long lifetime = put.Options.TimeToLive is { } time ? (long)time.TotalMilliseconds : DhtRecord.LifetimeMs;
        return DhtRecord.Create(key, put.Value, mesh.Self, timestamp, version, lifetime, put.Options.Space, created);
    }

    // The timestamp is later than any the lookup found, so a write that follows a read wins despite clock skew.
    private void Publish(PendingWrite write, DhtRecord? best)
    {
        long now = clock.UnixTime;
        (long timestamp, long version) = best?.Next(now) ?? (now, 1);
        own.Write(write.Make(timestamp, version), (record, written) =>
        {
            // The application wrote twice within a millisecond. This is the later write, so retry with a later timestamp.
            bool mayRetry = !record.Key.IsFrozen && written.Verdict.IsBeaten();
            if (mayRetry && written.Held?.Record is { } held && held.Publisher.SameBytes(mesh.Self))
                Publish(write, held);
            else if (written.Verdict.IsHeld())
                spreading.Spread(record, write.Lookup, first => OnSpread(write, record, first));
            else
                calls.Answer(write.Call, RefusedAs(written.Verdict, record.Key));
        });
    }

    // With too few replicas, also try the members that were skipped for being recently unresponsive.
    private void OnSpread(PendingWrite write, DhtRecord record, SpreadResult first)
    {
        if (first.Later is null && first.Held < DhtSettings.Replicas && !write.Lookup.LeftOut.IsEmpty)
            spreading.Spread(record, write.Lookup.LeftOut, more => calls.Answer(write.Call, Outcome(record.Key, first.Plus(more))));
        else
            calls.Answer(write.Call, Outcome(record.Key, first));
    }

    private static object Outcome(DhtKey key, SpreadResult spread) =>
        spread.Later is { } later ? new Refused(
            MeshErrors.Conflict,
            $"key '{key.Name}' was written by peer {later.Publisher} at the same time, and that write won; read the key and retry")
        : spread.IsAhead ? new Refused(
            MeshErrors.Conflict,
            $"key '{key.Name}' has a timestamp ahead of this peer's clock, so members keep that value; synchronize the clocks, then write again")
        : new PutDone(key, spread.Held) { Shortfall = spread.Held == 0 ? spread.Shortfall.Describe() : null };

    private Refused RefusedAs(RecordVerdict verdict, DhtKey key) => verdict switch
    {
        RecordVerdict.Full => calls.NotStored,
        RecordVerdict.NotOwner => new(MeshErrors.NotOwner, $"key '{key.Name}' belongs to peer {key.Owner}, and only its owner can write it"),
        RecordVerdict.Frozen => new(MeshErrors.Frozen, $"key '{key.Name}' is frozen and already has a different value; choose another key"),
        RecordVerdict.Tombstoned when key.IsFrozen => new(
            MeshErrors.Conflict, $"key '{key.Name}' is frozen and was deleted; choose another key, or wait until 24 hours after the deletion"),
        _ => new(MeshErrors.Conflict, $"key '{key.Name}' was written by another peer at the same time ({verdict}); read the key and retry"),
    };

    private sealed record PendingWrite(long Call, Lookup Lookup, Func<long, long, DhtRecord> Make);
}

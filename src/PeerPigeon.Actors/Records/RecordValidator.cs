using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Records;

/// <summary>Validates keys and records from other peers. Rejections are counted, and the responsible neighbour is reported to peer scoring.</summary>
/// <remarks>
/// A neighbour is responsible only for frames that it signed itself, because it cannot validate the frames it forwards. A correct peer checks the
/// format and signature of a record before storing it, so a peer that sends an invalid record has fabricated it.
/// </remarks>
internal sealed class RecordValidator(MeshContext mesh, NetworkName network, IActorClock clock, IActorRef scoring)
{
    private readonly RecordRules _rules = new(network) { MaxValueBytes = (int)mesh.Settings.Dht.ValueBytes };

    /// <summary>Returns the record that wins.</summary>
    public static ProvenRecord? Better(ProvenRecord? left, ProvenRecord? right) =>
        left is null ? right : right is null || RecordOrder.Compare(left, right) >= 0 ? left : right;

    /// <summary>Parses a key from another member, and checks that it belongs to this network.</summary>
    public bool TryKey(string stored, [NotNullWhen(true)] out DhtKey? key)
    {
        if (!DhtKey.TryParse(stored, out key, out _))
            mesh.Counters.Drop(DropReason.DhtMalformed);
        else if (IsOfThisNetwork(key.Network))
            return true;
        key = null;
        return false;
    }

    /// <summary>Parses a record from another member without verifying its signature.</summary>
    public bool TryRecord(RawJson json, PeerId? originator, [NotNullWhen(true)] out DhtRecord? record)
    {
        if (!DhtRecord.TryRead(json, out record, out _))
            OnMalformed(originator);
        else if (IsOfThisNetwork(record.Network) && IsPermitted(record))
            return true;
        record = null;
        return false;
    }

    /// <summary>Whether a key or a record is of this network.</summary>
    public bool IsOfThisNetwork(NetworkName named)
    {
        if (named == network)
            return true;
        mesh.Counters.Dht.Refuse(RecordVerdict.ForeignNetwork);
        return false;
    }

    /// <summary>Verifies a record's signature and applies the record rules.</summary>
    /// <param name="held">The current record, which it must win over.</param>
    /// <param name="originator">The peer responsible for it, if known.</param>
    /// <returns>The record, or null if it is rejected.</returns>
    public ProvenRecord? Accept(DhtRecord record, ProvenRecord? held, PeerId? originator)
    {
        if (!IsPermitted(record))
            return null;
        ProvenRecord proven = Prove(record);
        RecordVerdict verdict = _rules.Judge(proven, held, clock.UtcNow);
        if (verdict == RecordVerdict.Accept)
            return proven;
        mesh.Counters.Dht.Refuse(verdict);
        OnVerdict(verdict, originator);
        return null;
    }

    /// <summary>Whether a record would be valid if this peer's clock were not minutes behind or ahead of the clock of its holder.</summary>
    public bool IsOnlyUntimely(DhtRecord record) => _rules.Judge(Prove(record), held: null, clock.UtcNow) switch
    {
        RecordVerdict.TooFarAhead => true,
        RecordVerdict.Expired => record.Expires < (clock.UtcNow - _rules.MaxAhead).ToUnixTimeMilliseconds(),
        _ => false,
    };

    /// <summary>Returns the verdict for an incoming record against a stored one, without counting it.</summary>
    public RecordVerdict Compare(DhtRecord incoming, DhtRecord held) => _rules.Judge(Prove(incoming), Prove(held), clock.UtcNow);

    /// <summary>Counts and reports a record that is malformed or has the wrong key.</summary>
    public void OnMalformed(PeerId? originator)
    {
        mesh.Counters.Drop(DropReason.DhtMalformed);
        Penalize(originator, Misbehaviour.Malformed);
    }

    /// <summary>Reports the responsible peer if the verdict is a forged signature.</summary>
    public void OnVerdict(RecordVerdict verdict, PeerId? originator)
    {
        if (verdict == RecordVerdict.Forged)
            Penalize(originator, Misbehaviour.ForgedSignature);
    }

    // The signature itself is verified later. Records that outlive their publisher's right are not a denial of anything that it does now.
    private bool IsPermitted(DhtRecord record)
    {
        if (mesh.ManagedIn(network) is not { } managed || NamesKeyOfPermittedMember(record, managed.Roster))
            return true;
        mesh.Counters.Drop(DropReason.Forbidden);
        return false;
    }

    private static bool NamesKeyOfPermittedMember(DhtRecord record, Roster roster)
    {
        if (record.Signature?.Key is not { } key || roster.Find(record.Publisher) is not { } publisher)
            return false;

        return publisher.Allows(Permission.Use, PolicyFeatures.Records) && key == publisher.Admission.Statement.SubjectKeyText;
    }

    private ProvenRecord Prove(DhtRecord record) => new(record, mesh.Ports.Verifier.Prove(record));

    private void Penalize(PeerId? originator, Misbehaviour kind)
    {
        if (originator is { } neighbour)
            scoring.Tell(new ScoringProtocol.Misbehaved(neighbour, kind));
    }
}

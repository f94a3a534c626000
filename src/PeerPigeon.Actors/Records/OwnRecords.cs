using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Records;

/// <summary>Signs and locally stores the records that this peer publishes.</summary>
internal sealed class OwnRecords(MeshContext mesh, DhtShards shards)
{
    /// <summary>Whether this peer published the record and should renew it. A record with less than the full lifetime is meant to expire.</summary>
    /// <remarks>A record that names this peer as publisher but lacks its signature was created by another peer.</remarks>
    public static bool IsKeptAlive(MeshContext mesh, ProvenRecord held)
    {
        bool isOwn = held.Record.Publisher.SameBytes(mesh.Self) && (mesh.Ports.Key is null || held.Proof.Level == ProofLevel.Verified);
        bool hasFullLifetime = held.Record.Expires - held.Record.Timestamp == DhtRecord.LifetimeMs;
        return isOwn && hasFullLifetime;
    }

    /// <summary>Signs a record, if this peer has a key, and stores it locally.</summary>
    /// <param name="then">Receives the signed record and the result of the write.</param>
    public void Write(DhtRecord record, Action<DhtRecord, DhtShardProtocol.Written> then)
    {
        if (mesh.Ports.Key is not { } key)
        {
            shards.WriteOwn(record, RecordProof.Unsigned, written => then(record, written));
            return;
        }

        DhtRecord signed = key.Sign(record);
        var proof = new RecordProof(key.Id.SameBytes(record.Publisher) ? ProofLevel.Verified : ProofLevel.Unproven, key.Id);
        shards.WriteOwn(signed, proof, written => then(signed, written));
    }
}

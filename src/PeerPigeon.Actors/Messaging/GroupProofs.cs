using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Proves the publisher of a group's message that another member passes on. A session proves only its own client.</summary>
internal sealed class GroupProofs(NetworkContext network)
{
    private const int MaxTextBytes = 512;

    private readonly TwoGenerationDictionary<Origin, bool> _accepted = new(16_384);

    private MeshPorts Ports => network.Context.Mesh.Ports;

    public byte[] Sign(GroupOffer offer)
    {
        ArrayBufferWriter<byte> claims = new();
        ArrayBufferWriter<byte> proof = new();
        claims.WriteText(Ports.Key!.PublicKey);
        claims.WriteText(network.OwnName ?? "");
        claims.WriteNumber(network.Journal.Id);
        claims.WriteTime(offer.Publication.PublishedAt - MonotonicTime.Start);      // ids start again when the network is rejoined
        claims.WriteNumber(offer.Id);
        proof.WriteBlock(Ports.Key.Sign(SignedBytes(claims.WrittenSpan, offer.Queue.Group, offer.Publication.Payload)));
        proof.Write(claims.WrittenSpan);
        return proof.WrittenSpan.ToArray();
    }

    /// <returns>Null if the proof is invalid, or this peer has already accepted the message.</returns>
    public Origin? TryAccept(SessionMessage.GroupMessage message)
    {
        var fields = new BinaryFieldReader(message.Proof);
        ReadOnlyMemory<byte> signature = fields.ReadBlock();
        ReadOnlyMemory<byte> claims = fields.Remaining;
        string key = fields.ReadText(MaxTextBytes);
        string name = fields.ReadText(MaxTextBytes);
        long journal = fields.ReadNumber();
        long time = fields.ReadNumber();
        long id = fields.ReadNumber();
        bool hasInvalidName = name.Length > 0 && Labels.ValidateName(name) is not null;
        if (fields.HasFailed || hasInvalidName || !Ports.Verifier.TryGetId(key, out PeerId publisher))
            return null;
        if (!Ports.Verifier.Verify(key, SignedBytes(claims.Span, message.Group, message.Payload), signature.Span))
            return null;
        Origin origin = new(new RemotePublisher(publisher.ToLowerCase(), name.Length > 0 ? name : null, journal), time, id);
        if (_accepted.TryGetValue(origin, out _))
            return null;
        _accepted.Set(origin, true);
        return origin;
    }

    /// <summary>No reader here has taken the message, so it may come back.</summary>
    public void Release(Origin? origin)
    {
        if (origin is not null)
            _accepted.Remove(origin, out _);
    }

    private ReadOnlySpan<byte> SignedBytes(ReadOnlySpan<byte> claims, string group, TopicPayload payload)
    {
        var output = new ArrayBufferWriter<byte>();
        output.WriteText("peerpigeon-group/1");
        output.WriteText(network.Name.Value);
        output.WriteBlock(claims);
        output.WriteText(group);
        MessageHeaders.Write(output, payload.Headers);
        payload.Write(output);
        return output.WrittenSpan;
    }

    /// <summary>Identifies a message among those of its publisher.</summary>
    public sealed record Origin(RemotePublisher Publisher, long Time, long Id);
}

using System.Buffers.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Creates this peer's frames in one network: stamps them, signs them if the peer has a key, and records them as seen in case they come back.
/// </summary>
internal sealed class OwnFrames(MeshContext mesh, NetworkName network, NetworkMemory memory, Random random, IActorClock clock)
{
    public NetworkName Network => network;

    public bool MayShareSignature => mesh.Ports.Key is not null;

    /// <summary>Creates and signs a frame.</summary>
    /// <inheritdoc cref="Stamp" path="/param" />
    public GossipFrame Make(string subtype, RawJson content, PeerId? to = null, FrameId? message = null, FrameId? given = null) =>
        Sign([Stamp(subtype, content, to, message, given: given)])[0];

    /// <summary>Creates an unsigned frame.</summary>
    /// <param name="to">The recipient of a routed frame.</param>
    /// <param name="message">The id of the message that the frame refers to or retransmits.</param>
    /// <param name="bridge">The trail of a message that a bridge forwards.</param>
    /// <param name="isTracked">Whether members should confirm the frame.</param>
    /// <param name="given">The id from <see cref="NewId"/> that encrypted content is bound to.</param>
    public GossipFrame Stamp(
        string subtype, RawJson content, PeerId? to = null, FrameId? message = null, BridgeTrail? bridge = null, bool isTracked = false,
        FrameId? given = null)
    {
        FrameId salt = given ?? NewId();
        FrameId id = NumberCommitment.IdOf(content, salt);
        if (subtype == Subtypes.DirectMessage || isTracked)
            message ??= id;
        long timestamp = NextTimestamp(clock.UnixTime);
        memory.Remember(id, mesh.Counters.Gossip, clock.Now);
        long? sequence = to is null && subtype is (Subtypes.Chat or Subtypes.Encrypted) ? NextSequence(salt) : null;
        return GossipFrame.CreateSalted(
            id, id == salt ? null : salt, subtype, content, mesh.Self, to, network, timestamp, signature: null, message, bridge, sequence);
    }

    /// <summary>Discards the newest frame unsent. Its sequence number is reused, or receivers would report it as missed.</summary>
    public void Discard(GossipFrame frame)
    {
        if (frame.Sequence == memory.Sequence)
            memory.Sequence--;
    }

    /// <summary>Signs frames, several with one signature. Without a key they stay as they are.</summary>
    /// <param name="frames">1 to <see cref="SignatureTree.MostFrames"/>, in the order of the result.</param>
    public GossipFrame[] Sign(GossipFrame[] frames)
    {
        if (mesh.Ports.Key is not { } key)
            return frames;
        if (frames.Length == 1)
            return [frames[0].With(Sign(key, frames[0].SignedBytes()))];
        var tree = new SignatureTree(frames);
        FrameSignature signature = Sign(key, tree.SignedBytes());
        return [.. frames.Select((frame, leaf) => frame.With(signature with { Place = tree.PlaceOf(leaf) }))];
    }

    /// <summary>Returns the failure for a frame that is too large to send, or null if it fits.</summary>
    public static NetworkRouterProtocol.PublishFailed? CheckSize(GossipFrame frame)
    {
        // Each forwarding peer adds its id, so a frame that only just fits would get no further than the neighbours.
        int max = ProtocolLimits.Default.MaxFrameBytes - GossipFrame.MaxWayBytes;
        return frame.Utf8.Length <= max ? null : new(
            MeshErrors.TooLarge,
            $"message of {frame.Utf8.Length} bytes, envelope included, exceeds {max} bytes, "
            + $"the frame limit of {ProtocolLimits.Default.MaxFrameBytes} minus the ids that forwarding peers add; split it");
    }

    private static FrameSignature Sign(IPeerKey key, byte[] bytes) => new(key.PublicKey, Base64Url.EncodeToString(key.Sign(bytes)));

    // A run is identified by 20 random bits, so that the number stays below 2^53 and survives forwarding by a JavaScript peer.
    private long? NextSequence(FrameId id) =>
        memory.Sequence = (memory.Sequence ?? (long)(id.GetHashCode() & 0xFFFFF) << SequenceGaps.CounterBits) + 1;

    // Timestamps never go backwards. Otherwise, frames sent after the clock was set back would look like replays.
    private long NextTimestamp(long wallClock) => memory.LastSaid = wallClock >= memory.LastSaid ? wallClock : memory.LastSaid + 1;

    /// <summary>Generates a random frame id.</summary>
    public FrameId NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return FrameId.FromBytes(bytes);
    }
}

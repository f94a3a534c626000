using System.Buffers.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>
/// Makes the frames that this peer says in one network: stamped once, signed if there is a key, and known as ours should they come back.
/// </summary>
internal sealed class OwnFrames(MeshContext mesh, NetworkName network, NetworkMemory memory, Neighbours neighbours, Random random, IActorClock clock)
{
    public NetworkName Network => network;

    /// <summary>Whether everybody who is known to check signatures knows them also where frames share one.</summary>
    public bool MayShareSignature => mesh.Ports.Key is not null && clock.Now >= memory.SignsAloneUntil && neighbours.AllShareSignatures(clock.Now);

    /// <summary>Makes a frame that can be sent.</summary>
    /// <inheritdoc cref="Stamp" path="/param" />
    public GossipFrame Make(
        string subtype, RawJson content, PeerId? to = null, FrameId? message = null, BridgeTrail? bridge = null, bool isTracked = false,
        FrameId? given = null) =>
        Sign([Stamp(subtype, content, to, message, bridge, isTracked, given)])[0];

    /// <summary>Makes a frame that is yet to be signed.</summary>
    /// <param name="subtype">What kind of gossip.</param>
    /// <param name="content">What is said.</param>
    /// <param name="to">Whom a routed frame is for.</param>
    /// <param name="message">Which message it is about, or which one it carries once more.</param>
    /// <param name="bridge">Where it comes from, if a bridge tells it on.</param>
    /// <param name="isTracked">Whether members are to confirm it.</param>
    /// <param name="given">From <see cref="NewId"/>: the id that encrypted content is bound to.</param>
    public GossipFrame Stamp(
        string subtype, RawJson content, PeerId? to = null, FrameId? message = null, BridgeTrail? bridge = null, bool isTracked = false,
        FrameId? given = null)
    {
        FrameId salt = given ?? NewId(), id = NumberCommitment.IdOf(content, salt);
        if (subtype == Subtypes.DirectMessage || isTracked)
            message ??= id;
        long timestamp = SayAt(mesh.Stamp(clock.Now));
        memory.Remember(id, mesh.Counters.Gossip, clock.Now);
        long? sequence = to is null && subtype is (Subtypes.Chat or Subtypes.Encrypted) ? NextSequence(salt) : null;
        return GossipFrame.CreateSalted(
            id, id == salt ? null : salt, subtype, content, mesh.Self, to, network, timestamp, signature: null, message, bridge, sequence);
    }

    /// <summary>The frame that was made last is not sent. Its number is used again, or receivers would report it as missed.</summary>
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

    /// <summary>Why a frame is too large to be sent; null: it is not.</summary>
    public static NetworkRouterProtocol.PublishFailed? RefuseSize(GossipFrame frame)
    {
        // Each relay adds its id: what just fits here would get no further than to our neighbours.
        int most = ProtocolLimits.Default.MaxFrameBytes - GossipFrame.MaxWayBytes;
        return frame.Utf8.Length <= most ? null : new(
            MeshErrors.TooLarge,
            $"message of {frame.Utf8.Length} bytes, envelope included, exceeds {most} bytes, "
            + $"the frame limit of {ProtocolLimits.Default.MaxFrameBytes} less the ids that relays add; split it");
    }

    private static FrameSignature Sign(IPeerKey key, byte[] bytes) => new(key.PublicKey, Base64Url.EncodeToString(key.Sign(bytes)));

    // A run is named by 20 random bits, so that the number stays below 2^53 and survives a legacy relay.
    private long? NextSequence(FrameId id) =>
        memory.Sequence = (memory.Sequence ?? (long)(id.GetHashCode() & 0xFFFFF) << SequenceGaps.CounterBits) + 1;

    // What was said before the clock was set back would make the rest look like a replay of it.
    private long SayAt(long wallClock) => memory.LastSaid = wallClock >= memory.LastSaid ? wallClock : memory.LastSaid + 1;

    /// <summary>An id that no frame has.</summary>
    public FrameId NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return FrameId.FromBytes(bytes);
    }
}

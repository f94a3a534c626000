using System.Buffers.Binary;
using FsCheck;
using FsCheck.Fluent;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

/// <summary>Default ids, times and rules for tests.</summary>
internal static class Given
{
    public static readonly MonotonicTime Start = MonotonicTime.Start;

    public static readonly DateTimeOffset Date = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Rules that let unsolicited and new peers take any link. Tests that need limits set them.</summary>
    public static TopologyRules Rules { get; } = new() { MinPeers = 2, MaxPeers = 3, StrangerShare = 1, UnprovenLinks = 50 };

    /// <summary>Ids in the order of their numbers.</summary>
    public static PeerId Peer(int number)
    {
        Span<byte> bytes = stackalloc byte[PeerId.ByteLength];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return PeerId.FromBytes(bytes);
    }

    public static FrameId Frame(int number)
    {
        Span<byte> bytes = stackalloc byte[FrameId.ByteLength];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return FrameId.FromBytes(bytes);
    }

    public static MonotonicTime At(double seconds) => Start + TimeSpan.FromSeconds(seconds);

    public static DateTimeOffset DateOf(MonotonicTime time) => Date + (time - Start);

    public static BridgeAdmittance Judge(
        this BridgeAdmission admission, GossipFrame frame, bool isVerified, MonotonicTime now, out BridgeTrail? trail) =>
        admission.Judge(frame, isVerified, now, DateOf(now), out trail);

    public static BridgeVerdict Decide(this BridgePolicy policy, BridgeHeard heard, MonotonicTime now, out (BridgeEnd To, BridgeTrail Trail) relay) =>
        policy.Decide(heard, now, DateOf(now), out relay);

    /// <summary>A discovered native peer.</summary>
    public static TopologyState Knowing(this TopologyState state, int peer, double at = 0) =>
        Core.Topology.Discovered(state, Peer(peer), PeerTraits.Ours, Rules, At(at));

    /// <summary>A link to a native peer that reports its link count.</summary>
    public static TopologyState Linked(this TopologyState state, int peer, int remoteLinks = 3, double at = 0) =>
        Core.Topology.HeardLinks(Core.Topology.Opened(state.Knowing(peer, at), Peer(peer), At(at)), Peer(peer), remoteLinks);

    /// <summary>Checks a property on a fixed number of seeded random inputs.</summary>
    public static void ForSeeds(int count, Action<int> holds) =>
        Prop.ForAll(ArbMap.Default.ArbFor<int>(), holds).Check(Config.QuickThrowOnFailure.WithMaxTest(count));
}

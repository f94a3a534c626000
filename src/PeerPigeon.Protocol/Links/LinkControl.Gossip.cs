using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

// Lazy gossip (capability gossip/1). A link belongs to one network, so no network is named.
//
//   have   {"ids":[…],"hops":[…],"ages":[…]}   announces frames that the sender has
//   want   {"ids":[…],"graft":true}            requests frames; with graft, also all further frames of their origins
//   dont-want {"ids":[…]}                      declines large frames that the sender already has
//   prune  {"origin":…}                        requests only ids for this origin, whose frames arrive by another path
//   graft  {"origin":…}                        requests full frames for this origin
//   sync   {"here":…,"earlier":[…]}            reports the time in this network, and requests the frames missed in it
internal abstract partial record LinkControl
{
    /// <summary>Frames that the sender has.</summary>
    /// <param name="Ids">At most <see cref="ProtocolLimits.MaxFrameIds"/>.</param>
    /// <param name="Hops">The hop count of each frame at the sender, 0 at its origin; empty if omitted.</param>
    /// <param name="Ages">The age of each id in this network, in milliseconds; empty if all are new.</param>
    public sealed record Have(ImmutableArray<FrameId> Ids, ImmutableArray<int> Hops, ImmutableArray<int> Ages) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "have");
            output.FrameIds("ids"u8, Ids);
            output.Integers("hops"u8, Hops);
            output.Integers("ages"u8, Ages);
        }
    }

    /// <summary>Requests frames that the neighbour announced.</summary>
    /// <param name="Ids">At most <see cref="ProtocolLimits.MaxFrameIds"/>.</param>
    /// <param name="Grafts">Whether further frames of their origins are to be sent in full.</param>
    public sealed record Want(ImmutableArray<FrameId> Ids, bool Grafts) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "want");
            output.FrameIds("ids"u8, Ids);
            if (Grafts)
                output.Boolean("graft"u8, true);
        }
    }

    /// <summary>Declines large frames that the sender already has, to save bandwidth.</summary>
    /// <param name="Ids">At most <see cref="ProtocolLimits.MaxFrameIds"/>.</param>
    public sealed record DontWant(ImmutableArray<FrameId> Ids) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "dont-want");
            output.FrameIds("ids"u8, Ids);
        }
    }

    /// <summary>Requests only ids for this origin, because its frames arrive by another path.</summary>
    public sealed record Prune(PeerId Origin) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "prune");
            output.Peer("origin"u8, Origin);
        }
    }

    /// <summary>Requests full frames for this origin again.</summary>
    public sealed record Graft(PeerId Origin) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "graft");
            output.Peer("origin"u8, Origin);
        }
    }

    /// <summary>Reports how long the sender has been in this network without interruption, and requests the ids of frames sent since.</summary>
    /// <param name="Here">Milliseconds.</param>
    public sealed record Sync(long Here) : LinkControl
    {
        internal const int MaxEarlier = 16;

        /// <summary>Broadcasts that this link will not carry, because one of its ends joined later. At most <see cref="MaxEarlier"/>.</summary>
        internal ImmutableArray<EarlierBroadcast> Earlier { get; init; } = [];

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "sync");
            output.Integer("here"u8, Here);
            output.Texts("earlier"u8, [.. Earlier.Select(broadcast => broadcast.ToString())]);
        }
    }

    private static Sync ReadSync(ref JsonFieldReader fields)
    {
        long here = fields.Integer("here", 0);
        ImmutableArray<EarlierBroadcast>.Builder earlier = ImmutableArray.CreateBuilder<EarlierBroadcast>();
        foreach (string text in fields.Texts("earlier", Sync.MaxEarlier, ProtocolLimits.MaxNameLength))
        {
            if (EarlierBroadcast.Parse(text) is { } broadcast)
                earlier.Add(broadcast);
            else
                fields.Refuse(RejectReason.BadValue, "earlier must contain only 'ORIGIN SEQ AGE'");
        }

        return new(here) { Earlier = earlier.DrainToImmutable() };
    }

    private static Have ReadHave(ref JsonFieldReader fields)
    {
        ImmutableArray<FrameId> ids = fields.FrameIds("ids", ProtocolLimits.MaxFrameIds);
        ImmutableArray<int> hops = fields.Ints("hops", ProtocolLimits.MaxFrameIds), ages = fields.Ints("ages", ProtocolLimits.MaxFrameIds);
        if ((!hops.IsEmpty && hops.Length != ids.Length) || (!ages.IsEmpty && ages.Length != ids.Length))
            fields.Refuse(
                RejectReason.BadValue, $"{ids.Length} ids with {hops.Length} hops and {ages.Length} ages; each list has one for each id, or none");
        return new(ids, hops, ages);
    }
}

using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

internal abstract partial record LinkControl
{
    /// <summary>The nearest peers that the sender reaches without the receiver. It replaces the sender's previous zone.</summary>
    /// <param name="Rings">The <see cref="PeerId.Prefix"/> of each peer, grouped by distance. The sender's neighbours come first.</param>
    internal sealed record Zone(ImmutableArray<ImmutableArray<uint>> Rings) : LinkControl
    {
        public const int MaxRings = 5, MaxPeers = 64;

        public static Zone Empty { get; } = new([]);

        public bool HasSameRings(Zone other) =>
            Rings.SequenceEqual(other.Rings, (left, right) => left.AsSpan().SequenceEqual(right.AsSpan()));

        /// <summary>The number of links between the sender and the peer; null if the peer is outside the zone.</summary>
        public int? DistanceTo(PeerId peer)
        {
            for (int ring = 0; ring < Rings.Length; ring++)
            {
                if (Rings[ring].AsSpan().Contains(peer.Prefix))
                    return ring + 1;
            }

            return null;
        }

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "zone");
            output.Texts("rings"u8, [.. Rings.Select(EncodeRing)]);
        }

        private static string EncodeRing(ImmutableArray<uint> ring)
        {
            var bytes = new byte[ring.Length * sizeof(uint)];
            for (int i = 0; i < ring.Length; i++)
                BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(i * sizeof(uint)), ring[i]);
            return Base64Url.EncodeToString(bytes);
        }
    }

    private static Zone ReadZone(ref JsonFieldReader fields)
    {
        var rings = ImmutableArray.CreateBuilder<ImmutableArray<uint>>();
        int room = Zone.MaxPeers * sizeof(uint);
        foreach (string ring in fields.Texts("rings", Zone.MaxRings, Base64Url.GetEncodedLength(room)))
        {
            if (!Base64Url.IsValid(ring, out int length) || length % sizeof(uint) != 0 || length > room)
            {
                fields.Refuse(RejectReason.BadValue, $"'rings' must hold at most {Zone.MaxPeers} id prefixes of four bytes, in base64url");
                return Zone.Empty;
            }

            room -= length;
            rings.Add([.. Base64Url.DecodeFromChars(ring).Chunk(sizeof(uint)).Select(prefix => BinaryPrimitives.ReadUInt32BigEndian(prefix))]);
        }

        return new(rings.DrainToImmutable());
    }
}

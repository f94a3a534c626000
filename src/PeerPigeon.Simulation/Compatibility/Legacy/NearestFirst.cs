using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Orders peer ids by their 160-bit XOR distance from a given id.</summary>
internal sealed class NearestFirst(PeerId from) : IComparer<PeerId>
{
    public int Compare(PeerId x, PeerId y)
    {
        Span<byte> one = stackalloc byte[PeerId.ByteLength], other = stackalloc byte[PeerId.ByteLength], self = stackalloc byte[PeerId.ByteLength];
        x.CopyTo(one);
        y.CopyTo(other);
        from.CopyTo(self);
        for (var i = 0; i < self.Length; i++)
        {
            int difference = (one[i] ^ self[i]) - (other[i] ^ self[i]);
            if (difference != 0)
                return difference;
        }

        return 0;
    }
}

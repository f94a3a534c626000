using System.Runtime.Serialization;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Reads the fields of a cluster message in the format of <see cref="WireWriter"/>.</summary>
internal ref struct WireReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    /// <summary>Whether more follows. An older process omits the fields that were appended later.</summary>
    public readonly bool HasMore => !_rest.IsEmpty;

    public PeerId ReadPeer() =>
        PeerId.TryParse(Take(PeerId.TextLength), out PeerId peer) ? peer : throw new SerializationException("an id is not 40 hexadecimal characters");

    public long ReadNumber()
    {
        long number = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            byte next = Take(1)[0];
            number |= (long)(next & 0x7f) << shift;
            if (next < 0x80)
                return number;
        }

        throw new SerializationException("a number is longer than 10 bytes");
    }

    public bool ReadFlag() => Take(1)[0] != 0;

    public string ReadText() => Encoding.UTF8.GetString(Take(ReadLength()));

    public NetworkName ReadNetwork() => NetworkName.TryParse(ReadText(), out NetworkName name, out string? error)
        ? name
        : throw new SerializationException($"a network name is invalid: {error}");

    public ReadOnlyMemory<byte> ReadBytes() => Take(ReadLength()).ToArray();

    private int ReadLength() => ReadNumber() is >= 0 and <= int.MaxValue and var length ? (int)length : throw new SerializationException("a length is out of bounds");

    private ReadOnlySpan<byte> Take(int length)
    {
        if (length > _rest.Length)
            throw new SerializationException($"{length} bytes are expected, {_rest.Length} are left");
        ReadOnlySpan<byte> taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}

using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Writes the fields of a cluster message in sequence. A later version may append fields, which earlier versions ignore.</summary>
internal sealed class WireWriter : IDisposable
{
    private readonly MemoryStream _bytes = new();
    private readonly BinaryWriter _writer;

    public WireWriter() => _writer = new BinaryWriter(_bytes, Encoding.UTF8, leaveOpen: true);

    public WireWriter Add(PeerId peer)
    {
        Span<byte> text = stackalloc byte[PeerId.TextLength];      // upper-case letters are a part of an id
        peer.Format(text);
        _writer.Write(text);
        return this;
    }

    public WireWriter Add(long number)
    {
        _writer.Write7BitEncodedInt64(number);
        return this;
    }

    public WireWriter Add(bool flag)
    {
        _writer.Write(flag);
        return this;
    }

    public WireWriter Add(string text)
    {
        _writer.Write(text);
        return this;
    }

    public WireWriter Add(NetworkName name) => Add(name.WireName);

    public WireWriter Add(ReadOnlyMemory<byte> bytes)
    {
        _writer.Write7BitEncodedInt(bytes.Length);
        _writer.Write(bytes.Span);
        return this;
    }

    public byte[] ToArray() => _bytes.ToArray();

    public void Dispose()
    {
        _writer.Dispose();
        _bytes.Dispose();
    }
}

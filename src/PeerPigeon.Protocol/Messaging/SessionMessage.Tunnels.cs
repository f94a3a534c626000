using System.Buffers;

namespace PeerPigeon.Protocol;

// The messages of byte streams.
internal abstract partial record SessionMessage
{
    /// <summary>A message about one tunnel of the session.</summary>
    public abstract record TunnelMessage(long Id) : SessionMessage
    {
        private protected void WriteHead(ArrayBufferWriter<byte> output, int type)
        {
            output.WriteNumber(type);
            output.WriteNumber(Id);
        }
    }

    /// <summary>The next bytes.</summary>
    public sealed record TunnelData(long Id, ReadOnlyMemory<byte> Bytes) : TunnelMessage(Id)
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteHead(output, 7);
            output.Write(Bytes.Span);
        }
    }

    /// <summary>The sender has sent all its bytes, and reads no more.</summary>
    public sealed record TunnelClose(long Id) : TunnelMessage(Id)
    {
        public override void Write(ArrayBufferWriter<byte> output) => WriteHead(output, 8);
    }

    /// <summary>The client opens a tunnel. Its first bytes may follow at once.</summary>
    public sealed record TunnelConnect(long Id, string Service) : TunnelMessage(Id)
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteHead(output, 18);
            output.WriteText(Service);
        }
    }

    /// <summary>The receiver may send this many further bytes. The server's first one accepts the tunnel.</summary>
    public sealed record TunnelCredit(long Id, int Bytes) : TunnelMessage(Id)
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteHead(output, 19);
            output.WriteNumber(Bytes);
        }
    }

    /// <summary>The sender has sent all its bytes, and still reads.</summary>
    public sealed record TunnelFinish(long Id) : TunnelMessage(Id)
    {
        public override void Write(ArrayBufferWriter<byte> output) => WriteHead(output, 20);
    }

    /// <summary>The tunnel is refused or broken.</summary>
    public sealed record TunnelReset(long Id, string Code, string Reason) : TunnelMessage(Id)
    {
        public const int MaxReasonLength = 1000, MaxTextBytes = 4096;

        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteHead(output, 21);
            output.WriteText(Code);
            output.WriteText(Reason.Length > MaxReasonLength ? Reason[..MaxReasonLength] : Reason);
        }
    }
}

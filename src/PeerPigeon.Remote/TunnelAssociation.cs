using System.Buffers;
using System.IO.Pipelines;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>Carries Akka.Remote's frames in a byte stream, and ends the association if the other side claims another member's address.</summary>
internal sealed class TunnelAssociation : AssociationHandle
{
    private readonly ServiceStream _stream;
    private readonly MemberAccess _access;
    private volatile bool _hasEnded;

    public TunnelAssociation(Address local, Address remote, ServiceStream stream, MemberAccess access) : base(local, remote)
    {
        _stream = stream;
        _access = access;
        access.Add(this);
        _ = ReadAsync();
    }

    public PeerId Peer => _stream.Tunnel.Peer;

    public override bool Write(ByteString payload) => _stream.Tunnel.TryWriteFrame(payload.Span);

    [Obsolete("Akka.Remote calls it through the overload with a reason.")]
    public override void Disassociate() => Close();

    /// <summary>Ends the association. Akka.Remote receives no further frame from it.</summary>
    /// <returns>False if it had already ended.</returns>
    public bool Refuse(string reason)
    {
        if (_hasEnded)
            return false;
        MeshLog.AssociationRefused.To(_access.Log, Peer, reason);
        _ = EndAsync();
        return true;
    }

    private async Task ReadAsync()
    {
        IHandleEventListener listener = await ReadHandlerSource.Task;
        PipeReader reader = PipeReader.Create(_stream, new(bufferSize: 64 * 1024));
        try
        {
            for (ReadResult result = default; !result.IsCompleted && !_hasEnded;)
            {
                result = await reader.ReadAsync();
                reader.AdvanceTo(DeliverFrames(result.Buffer, listener), result.Buffer.End);
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // Akka.Remote is notified below, and does not need the cause.
        }

        if (!_hasEnded)
            await EndAsync();
        await reader.CompleteAsync();
    }

    /// <returns>The end of the last whole frame.</returns>
    private SequencePosition DeliverFrames(ReadOnlySequence<byte> bytes, IHandleEventListener listener)
    {
        for (SequenceReader<byte> reader = new(bytes); !_hasEnded && reader.TryReadBigEndian(out int length); reader = new(bytes))
        {
            bool isValid = length is >= 0 and <= SessionMessage.MaxBytes;
            if (isValid && reader.Remaining < length)
                break;
            byte[] frame = isValid ? bytes.Slice(sizeof(int), length).ToArray() : [];
            if (isValid && HandshakeOrigin.IsTruthful(frame, Peer))
                listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame)));
            else
                Refuse("it sent a malformed frame, or a handshake with an address that is not its own");
            bytes = bytes.Slice(sizeof(int) + frame.Length);
        }

        return bytes.Start;
    }

    private async Task EndAsync()
    {
        Close();
        (await ReadHandlerSource.Task).Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private void Close()
    {
        _hasEnded = true;
        _stream.Dispose();
        _access.Remove(this);
    }
}

using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>Carries Akka.Remote's frames through a tunnel, and ends the association if the other side claims another member's address.</summary>
internal sealed class TunnelAssociation : AssociationHandle
{
    private readonly Tunnel _tunnel;
    private readonly MemberAccess _access;
    private volatile bool _hasEnded;

    public TunnelAssociation(Address local, Address remote, Tunnel tunnel, MemberAccess access) : base(local, remote)
    {
        (_tunnel, _access) = (tunnel, access);
        access.Add(this);
        _ = StartAsync();
    }

    public PeerId Peer => _tunnel.Peer;

    public override bool Write(ByteString payload) => _tunnel.TryWrite(payload.Memory);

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

    private async Task StartAsync()
    {
        IHandleEventListener listener = await ReadHandlerSource.Task;
        _tunnel.Start(frame => OnFrame(frame, listener));
    }

    private void OnFrame(ReadOnlyMemory<byte>? frame, IHandleEventListener listener)
    {
        if (_hasEnded)
            return;
        if (frame is not { } bytes)
            _ = EndAsync();
        else if (HandshakeOrigin.IsTruthful(bytes, Peer))
            listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(bytes)));
        else
            Refuse("it sent a malformed frame, or a handshake with an address that is not its own");
    }

    private async Task EndAsync()
    {
        Close();
        (await ReadHandlerSource.Task).Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private void Close()
    {
        _hasEnded = true;
        _tunnel.Close();
        _access.Remove(this);
    }
}

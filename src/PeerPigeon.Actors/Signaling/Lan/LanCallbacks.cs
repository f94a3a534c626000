using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Turns the events of the LAN sockets into messages, and bounds the datagrams in the actor's mailbox.</summary>
internal sealed class LanCallbacks(IActorRef owner) : ILanReceiver
{
    // Enough for a response from every member of a large LAN at once.
    private const int MaxPendingDatagrams = 1_024;

    private int _pendingDatagrams;

    public void OnInterfaces(ImmutableArray<LanInterface> interfaces) => owner.Tell(new InterfacesChanged(interfaces), ActorRefs.NoSender);

    public void OnDatagram(LanInterface nic, IPEndPoint from, ReadOnlyMemory<byte> datagram)
    {
        if (Interlocked.Increment(ref _pendingDatagrams) <= MaxPendingDatagrams)
            owner.Tell(new Datagram(nic, from, datagram.ToArray()), ActorRefs.NoSender);
        else
            OnDatagramHandled();
    }

    public void OnDatagramHandled() => Interlocked.Decrement(ref _pendingDatagrams);

    public void OnAccepted(LanConnection connection) => owner.Tell(new Accepted(connection), ActorRefs.NoSender);

    public void OnTrouble(Diagnosis trouble) => owner.Tell(new Trouble(trouble.ToString()), ActorRefs.NoSender);

    public sealed record InterfacesChanged(ImmutableArray<LanInterface> Interfaces) : IDeadLetterSuppression;

    public sealed record Datagram(LanInterface Interface, IPEndPoint From, byte[] Bytes) : IDeadLetterSuppression;

    public sealed record Accepted(LanConnection Connection) : IDeadLetterSuppression;

    public sealed record Trouble(string Text) : IDeadLetterSuppression;
}

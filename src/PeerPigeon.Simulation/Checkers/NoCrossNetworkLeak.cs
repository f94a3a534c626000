using System.Text;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no frame, announcement, candidate or count that names or belongs to a network reaches a peer outside that network.</summary>
/// <remarks>
/// A peer is in its home network. It is also in the global network while it reports that it is away, and for a grace period afterwards. A strict peer
/// is never in the global network, and no trace of it may appear there.
/// </remarks>
internal sealed class NoCrossNetworkLeak(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>Time for messages still in flight after a peer has left: the drain, the close, and a slow hub.</summary>
    public static readonly TimeSpan LeavingGrace = TimeSpan.FromSeconds(25);

    /// <summary>Time for a peer's goodbye to arrive after its fallback was disallowed.</summary>
    public static readonly TimeSpan ForbiddenGrace = TimeSpan.FromSeconds(6);

    private readonly List<(SimulatedPeer Peer, DateTimeOffset At, string Key, string Detail)> _deferred = [];

    public override void LinkSent(in ObservedFrame observed)
    {
        if (observed.Network == NetworkName.Global && observed.Sender.IsStrict && observed.Sender.Home != NetworkName.Global)
            Report($"strict {observed.Sender.Id}", $"the strict peer {observed.Sender.Id} of '{observed.Sender.Home}' sends on a link of the global network");
    }

    public override void LinkArrived(in ObservedFrame observed)
    {
        ReadOnlySpan<byte> bytes = observed.Payload.Span;
        CheckNames(observed.Receiver, bytes, "a received frame");
        CheckStrict(observed.Network, bytes, observed.Receiver);
        if (!IsIn(observed.Receiver, observed.Network))
            Report(
                $"link {observed.Receiver.Id} {observed.Network}",
                $"{observed.Receiver.Id} of '{observed.Receiver.Home}' received a frame from {observed.Sender.Id} on a link of '{observed.Network}'");
        if (observed.IsBinary || !Wire.IsGossip(bytes))
            return;
        ReadOnlySpan<byte> named = Wire.NetworkBytes(bytes);
        Span<byte> buffer = stackalloc byte[NetworkName.MaxLength * 3];
        if (!named.SequenceEqual(Utf8(observed.Network, buffer)))
            Report(
                $"frame {observed.Sender.Id}",
                $"frame of '{Encoding.UTF8.GetString(named)}' from {observed.Sender.Id} on a link of '{observed.Network}'");
    }

    public override void HubMessage(in ObservedSignal observed)
    {
        ReadOnlySpan<byte> bytes = observed.Payload.Span;
        CheckNames(observed.Peer, bytes, observed.IsUpward ? "a message to its hub" : "a message from its hub");
        if (observed.Message is not { } message)
            return;
        NetworkName network = message.Network ?? NetworkName.Global;
        CheckStrict(network, bytes, observed.Peer, isNamed: message.Network is not null);
        // A legacy hub puts a peer that has not announced yet in the global network, and sends it that network's messages.
        bool isUnannounced = observed is { IsUpward: false, Hub.IsOurs: false }
            && Now - (observed.Peer.AnnouncedSince ?? Now) < TimeSpan.FromSeconds(1);
        if (message.Network is null || isUnannounced)
            return;
        if (!IsIn(observed.Peer, network))
            ReportOrDefer(
                observed.Peer,
                network,
                $"hub {observed.Peer.Id} {network} {observed.IsUpward}",
                $"{observed.Peer.Id} of '{observed.Peer.Home}' {(observed.IsUpward ? "sent" : "received")} the hub message {message.Type} for '{network}'");
        if (!observed.IsUpward && Named(message) is { } id && World.TryFind(id, out Participant? about)
            && !IsIn(about!, network, TimeSpan.FromSeconds(60)) && !HasStaleSessionIn(about!, network))
        {
            Report($"about {id} {network}", $"{observed.Peer.Id} received {message.Type} about {id} in '{network}', whose home is '{about!.Home}'");
        }
    }

    public override void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
        if (network != peer.Home || (kept.Entry is { Entry.Key: var key } && key.Network != peer.Home))
            Report($"document {peer.Id} {kept.Slot.Key}", $"{peer.Id} of '{peer.Home}' keeps '{kept.Slot.Key}' among the documents of '{network}'");
    }

    public override void Sample(DateTimeOffset now)
    {
        foreach ((SimulatedPeer peer, DateTimeOffset at, string key, string detail) in _deferred)
        {
            if (peer.LastAway is not { } away || away < at)
                Report(key, detail);
        }

        _deferred.Clear();
    }

    // At one virtual instant the announcement may be observed before the matching status change.
    private void ReportOrDefer(Participant peer, NetworkName network, string key, string detail)
    {
        if (network == NetworkName.Global && peer is SimulatedPeer { IsStrict: false, AllowsFallback: true } mesh)
            _deferred.Add((mesh, Now, key, detail));
        else
            Report(key, detail);
    }

    private static PeerId? Named(SignalMessage message) => message.Kind switch
    {
        SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _) => found.PeerId,
        SignalKind.PeerDisconnected when PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _) => gone.PeerId,
        _ => message.From,
    };

    // A vanished peer stays in its network until the hub detects the loss.
    private bool HasStaleSessionIn(Participant peer, NetworkName network) =>
        peer is SimulatedPeer { IsStrict: false, StaleSession: { } ghost } && ghost.Network == network && Now <= ghost.Until;

    private bool IsIn(Participant peer, NetworkName network, TimeSpan more = default)
    {
        if (network == peer.Home)
            return true;
        if (network != NetworkName.Global || peer is not SimulatedPeer mesh || mesh.IsStrict || mesh.LastAway is not { } away)
            return false;
        if (mesh.Phase is Core.FallbackPhase.Fallback or Core.FallbackPhase.Returning || mesh.Status.IsInFallbackMode)
            return true;
        TimeSpan grace = mesh.ForbiddenAt is { } forbidden && forbidden <= away + TimeSpan.FromSeconds(1) ? ForbiddenGrace : LeavingGrace;
        return Now - away <= grace + more;
    }

    private void CheckNames(Participant peer, ReadOnlySpan<byte> bytes, string where)
    {
        if (Wire.TryFindForeignName(bytes, peer.HomeOnWire, out string name))
            Report(
                $"name {peer.Id} {name}",
                $"'{name}' appears at {peer.Id} of '{peer.Home}' in {where}: {Encoding.UTF8.GetString(bytes[..Math.Min(bytes.Length, 300)])}");
    }

    // Nothing of a strict peer may appear in the global network, not even its id.
    private void CheckStrict(NetworkName network, ReadOnlySpan<byte> bytes, Participant at, bool isNamed = true)
    {
        if (network != NetworkName.Global || !isNamed)
            return;
        foreach (byte[] id in World.StrictIds)
        {
            if (bytes.IndexOf(id) >= 0)
                Report(
                    $"strict id {Encoding.ASCII.GetString(id)}",
                    $"the strict peer {Encoding.ASCII.GetString(id)} appears in the global network, at {at.Id}");
        }
    }

    private static ReadOnlySpan<byte> Utf8(NetworkName network, Span<byte> buffer) => buffer[..Encoding.UTF8.GetBytes(network.WireName, buffer)];
}

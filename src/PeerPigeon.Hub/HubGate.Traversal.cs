using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <content>The hub's STUN server and relay.</content>
public sealed partial class HubGate
{
    /// <summary>The addresses of the hub's STUN server; empty if STUN is off, or before the web server has started.</summary>
    public IReadOnlyList<IPEndPoint> StunAddresses => [.. _context.Stun?.Addresses ?? []];

    /// <summary>Whether the hub relays links that have no direct path.</summary>
    public bool Relays => Relay is not null;

    internal RelayServer? Relay => _context.Relay;

    /// <summary>Called when the web server is listening and its addresses are known.</summary>
    internal void OnListening(IEnumerable<string> addresses, bool hasAdmission, TimeProvider time)
    {
        _context.Stun?.Start(addresses, _log, time);
        if (!hasAdmission && Settings.IceServers is { HasTurn: true, ServesAnonymous: false })
            HubLog.TurnUnused(_log);
        foreach (Uri hub in hasAdmission ? Settings.ForeignHubs : [])
            HubLog.AdmissionBypassed(_log, hub);
    }

    internal RelayAccess RelayAccessOf(string? address, PeerId peer, AdmissionTicket? ticket) => new(
        network => ticket?.AdmitAsync(network) ?? Task.FromResult(HubVerdict.Admitted),
        () => _context.Limiter.IsBanned(address, peer, _time.Now) ? Refusal.Banned
            : ticket?.HasExpired(_time.Now) == true ? Refusal.AdmissionEnded : null,
        Settings.Limits.HalfOpen + Settings.AdmissionWait);

    private void StopTraversal()
    {
        _context.Stun?.Dispose();
        _context.Relay?.Dispose();
    }
}

using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary><c>peerpigeon.hub.relay</c>; <c>reference.conf</c> explains each value.</summary>
internal sealed record RelaySettings(int Rate, int RatePerAddress, int Connections, int ConnectionsPerAddress, double GlobalShare)
{
    private const int MinRate = 16 * 1024;

    public int GlobalRate => Math.Max(1, (int)(Rate * GlobalShare));

    public int GlobalRatePerAddress => Math.Clamp(GlobalRate / 4, 1, RatePerAddress);

    public int GlobalConnections => (int)Math.Ceiling(Connections * GlobalShare);

    /// <returns>Null if the relay is off.</returns>
    public static RelaySettings? From(HoconSettings hub)
    {
        double share = hub.GetDouble("relay.global-share");
        RelaySettings settings = new(
            (int)Read.Bytes(hub, "relay.rate", MinRate, int.MaxValue),
            (int)Read.Bytes(hub, "relay.rate-per-address", MinRate, int.MaxValue),
            Read.Count(hub, "relay.connections", 1),
            Read.Count(hub, "relay.connections-per-address", 1),
            share is >= 0 and <= 1 ? share : throw new ConfigurationException($"peerpigeon.hub: 'relay.global-share' is {share} and must be 0 to 1"));
        return Read.Switch(hub, "relay.enabled", auto: hub.GetBoolean("nat-traversal")) ? settings : null;
    }
}

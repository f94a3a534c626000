using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Has random members send invalid DHT records (forged, stale, future-dated or of another network) in otherwise valid frames.</summary>
internal sealed class RecordForger(ScenarioContext scenario, RecordLedger ledger)
{
    private readonly IPeerKey _forgerKey = scenario.World.NewKey();
    private int _next;

    /// <summary>Records offered, each to several members.</summary>
    public int Offered { get; private set; }

    /// <summary>Sends one invalid record, cycling through the kinds.</summary>
    public void Offer()
    {
        TrackedRecord target = scenario.Pick(ledger.All);
        if (target.IsUnsettled)
            return;
        NetworkName network = target.Writer.Home;
        DhtKey key = DhtKey.Plain(network, target.Key);
        long now = scenario.World.Now.ToUnixTimeMilliseconds();
        RawJson value = RawJson.FromString(string.Create(CultureInfo.InvariantCulture, $"{RecordsSurvive.Planted}-{_next}"));
        PeerId publisher = target.Writer.Id;
        DhtRecord record = (_next++ % 5) switch
        {
            0 => DhtRecord.Create(key, value, publisher, now + 1000).With(_forgerKey.Sign(DhtRecord.Create(key, value, publisher, now)).Signature),
            1 => DhtRecord.Create(key, value, publisher, target.Since.ToUnixTimeMilliseconds() - 600_000),
            2 => DhtRecord.Create(key, value, publisher, now + 3_600_000),
            3 => DhtRecord.Create(DhtKey.Plain(NetworkName.Parse("elsewhere"), target.Key), value, publisher, now),
            _ => _forgerKey.Sign(DhtRecord.Create(DhtKey.Owned(network, publisher, target.Key), value, publisher, now)),
        };
        Send(record, network);
    }

    /// <summary>Checks, at the end of the run, that members received and refused each kind.</summary>
    public void Check()
    {
        foreach (RecordVerdict verdict in (ReadOnlySpan<RecordVerdict>)[
            RecordVerdict.Forged, RecordVerdict.TooFarAhead, RecordVerdict.ForeignNetwork, RecordVerdict.NotOwner])
        {
            scenario.Expect(
                nameof(RecordsSurvive), Offered < 20 || scenario.World.Peers.Sum(peer => peer.Counters.Dht.Refused(verdict)) > 0,
                $"no member rejected a record as {verdict}, although such records were sent");
        }
    }

    private void Send(DhtRecord record, NetworkName network)
    {
        SimulatedPeer[] up = [.. scenario.World.Peers.Where(peer => peer.IsUp && peer.Home == network)];
        if (up.Length < 2)
            return;
        Offered++;
        SimulatedPeer sender = scenario.Pick(up);
        RingPosition position = record.Key.Position;
        // The key already names the network. The field is removed because the leak checker would take it for the network of the frame.
        byte[] text = System.Text.Encoding.UTF8.GetBytes(
            record.Encode().ToString().Replace("\"networkName\":\"elsewhere\",", "", StringComparison.Ordinal));
        if (!RawJson.TryParse(text, ProtocolLimits.Default, out RawJson json, out Rejection fault))
            throw new InvalidOperationException($"the forged record is not valid JSON: {fault.Detail}");
        // The likely owners of the key, which readers will query.
        foreach (SimulatedPeer owner in up.Where(peer => peer != sender)
            .OrderBy(peer => RingPosition.OfPeer(peer.Id), Comparer<RingPosition>.Create(position.Nearer))
            .Take(4))
        {
            sender.TellRouter(network, new NetworkRouterProtocol.SendRouted(
                owner.Id, Subtypes.Dht, new RecordMessage.Store(scenario.Random.Next(1, int.MaxValue), [json]).Encode()));
        }
    }
}

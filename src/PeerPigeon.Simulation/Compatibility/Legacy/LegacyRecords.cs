using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// The DHT of a simulated legacy peer. It sends each write to its neighbours once, and stores the records that they send. A lookup takes and caches
/// the first response that has a record, even if another has a newer one.
/// </summary>
internal sealed class LegacyRecords(Participant peer, LegacyLinks links)
{
    private const int Replicas = 3;

    private readonly Dictionary<string, DhtRecord> _held = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LegacyLookup> _lookups = new(StringComparer.Ordinal);
    private int _requests;

    private long Clock => peer.World.Now.ToUnixTimeMilliseconds();

    /// <summary>As <c>dhtPut</c>.</summary>
    public void Put(string name, RawJson value)
    {
        var record = DhtRecord.Create(DhtKey.Plain(peer.Home, name), value, peer.Id, Clock);
        _held[record.Key.Stored] = record;
        foreach (LegacyLink link in Nearest(record.Key))
            link.Send(new DhtMessage.Store(record).Encode(peer.Id, Clock));
    }

    /// <summary>As <c>dhtGet</c> with <c>forceRefresh</c>. It has its answers after five seconds.</summary>
    public LegacyLookup Get(string name)
    {
        DhtKey key = DhtKey.Plain(peer.Home, name);
        LegacyLink[] asked = [.. Nearest(key)];
        string request = (++_requests).ToString(CultureInfo.InvariantCulture);
        LegacyLookup lookup = new([.. asked.Select(link => link.Peer)]);
        _lookups.Add(request, lookup);
        foreach (LegacyLink link in asked)
            link.Send(new DhtMessage.Query(key, request).Encode(peer.Id, Clock));
        return lookup;
    }

    public void Receive(LegacyLink from, DhtMessage? message)
    {
        switch (message)
        {
            case DhtMessage.Store { Record: var record } when record.Network == peer.Home
                && !(_held.TryGetValue(record.Key.Stored, out DhtRecord? held) && held.Timestamp >= record.Timestamp):
                _held[record.Key.Stored] = record;
                break;
            case DhtMessage.Query query:
                from.Send(new DhtMessage.Response(query.Request, _held.GetValueOrDefault(query.Key.Stored)).Encode(peer.Id, Clock));
                break;
            case DhtMessage.Response { Found: { } found } response when _lookups.TryGetValue(response.Request, out LegacyLookup? lookup):
                lookup.Answers[from.Peer] = found;
                _held[found.Key.Stored] = lookup.Found!;
                break;
        }
    }

    /// <summary>The page was closed.</summary>
    public void Clear()
    {
        _held.Clear();
        _lookups.Clear();
    }

    private IEnumerable<LegacyLink> Nearest(DhtKey key)
    {
        uint place = BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(key.Stored)));
        return links.All.Where(link => link.IsOpen).OrderBy(link => Distance(place, PlaceOf(link.Peer))).Take(Replicas);
    }

    private static uint PlaceOf(PeerId id) => id.ToString().Aggregate(0u, (hash, letter) => unchecked((hash * 31) + letter));

    private static uint Distance(uint one, uint other)
    {
        uint apart = Math.Max(one, other) - Math.Min(one, other);
        return Math.Min(apart, uint.MaxValue - apart);
    }
}

using System.Buffers.Text;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>A member's listener, as it is advertised.</summary>
/// <param name="Name">The random name of the service instance. It changes at each start, and when the member moves to another network.</param>
/// <param name="Rank">How much other members depend on this one: 0 for a leaf, 1 for an ordinary member, and 2 for a server.</param>
internal sealed record LanInstance(ulong Name, int Rank, int Port)
{
    public const int MaxRank = 2;
}

/// <summary>An advertisement of a member of this network.</summary>
/// <param name="Addresses">The on-link addresses of the listener.</param>
/// <param name="IsGoodbye">Whether the member has withdrawn the listener.</param>
internal sealed record LanAdvertisement(LanInstance Instance, ImmutableArray<IPAddress> Addresses, bool IsGoodbye);

/// <summary>The meaning of an mDNS datagram for a <see cref="LanService"/>.</summary>
internal abstract record LanDatagram
{
    /// <summary>A query that the service must answer by multicast.</summary>
    public sealed record Query : LanDatagram;

    /// <summary>One datagram of a multicast query for all instances.</summary>
    /// <param name="Known">The instances that need not answer (RFC 6762 §7.1).</param>
    /// <param name="IsFirst">Whether it has the question. Otherwise it continues its sender's previous query (§7.2).</param>
    /// <param name="IsLast">Whether no more known answers follow.</param>
    public sealed record Browse(ImmutableArray<ulong> Known, bool IsFirst, bool IsLast) : LanDatagram;

    /// <summary>A query from a conventional resolver, and the reply that goes to its source address (RFC 6762 §6.7).</summary>
    public sealed record UnicastQuery(byte[] Reply) : LanDatagram;

    /// <summary>A response that advertises instances.</summary>
    /// <param name="Advertisements">Those of other members.</param>
    /// <param name="Names">Those of any network, including this peer's. They are not verified.</param>
    public sealed record Response(ImmutableArray<LanAdvertisement> Advertisements, ImmutableArray<ulong> Names) : LanDatagram;
}

/// <summary>The DNS-SD records (RFC 6763) of one peer's listener: builds queries and responses, and interprets those of others.</summary>
/// <remarks>
/// The names are random, so they are not probed for conflicts. The TXT record has a version, a salt, and a tag that only the holders of the
/// <see cref="LanKey"/> can test. The tag covers the port and the rank; a receiver finds the rank by trying each.
/// </remarks>
internal sealed class LanService
{
    private const string ServiceType = "_peerpigeon._tcp.local", ServiceList = "_services._dns-sd._udp.local", Version = "v=1";
    private const string TagLabel = "advertisement";
    private const int SaltBytes = 16, MaxAddresses = 8;

    // They fit into the smallest IPv6 packet, of 1,280 bytes.
    private const int KnownAnswersPerDatagram = 38;

    // RFC 6762 §10 and §6.7.
    private const uint HostTtl = 120, ServiceTtl = 4500, UnicastTtl = 10;

    private readonly LanKey _key;
    private readonly ImmutableArray<string> _text;

    /// <summary>Creates a service instance with a new name.</summary>
    public LanService(LanKey key, int rank, int port, Random random)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong) + SaltBytes];
        random.NextBytes(bytes);
        _key = key;
        Instance = new(BitConverter.ToUInt64(bytes), rank, port);
        string salt = Base64Url.EncodeToString(bytes[^SaltBytes..]);
        _text = [Version, $"s={salt}", $"t={Base64Url.EncodeToString(key.Tag(TagLabel, Tagged(Instance, salt)))}"];
    }

    public LanInstance Instance { get; }

    /// <summary>The datagrams of a query for all instances. Those that are named need not answer it (RFC 6762 §7.1 and §7.2).</summary>
    public static byte[][] Query(IEnumerable<ulong> known)
    {
        DnsRecord[][] parts = [.. known.Select(PointerTo).Chunk(KnownAnswersPerDatagram).DefaultIfEmpty([])];
        return [.. parts.Select((part, i) => DnsCodec.Write(
            new(Id: 0, IsResponse: false, i == 0 ? [new(ServiceType, DnsType.Ptr)] : [], [.. part]) { IsTruncated = i < parts.Length - 1 }))];
    }

    /// <summary>The instances of any network in a response, with their on-link addresses. Nothing about them is verified.</summary>
    public static IEnumerable<(string Name, ImmutableArray<IPEndPoint> Addresses)> AllListeners(LanInterface nic, ReadOnlySpan<byte> datagram) =>
        DnsCodec.TryRead(datagram, out DnsMessage? message) && message.IsResponse
            ? from service in message.Records.OfType<ServiceRecord>()
              where service.Ttl > 0 && service.Name.EndsWith($".{ServiceType}", StringComparison.OrdinalIgnoreCase)
              let addresses = OnLink(nic, message, service).Select(address => new IPEndPoint(address, service.Port)).ToImmutableArray()
              where !addresses.IsEmpty
              select (service.Name, addresses)
            : [];

    /// <summary>The announcement for an interface, which also answers every multicast query.</summary>
    public byte[] Announcement(LanInterface nic) => DnsCodec.Write(new(Id: 0, IsResponse: true, [], [.. Records(nic)]));

    /// <summary>Withdraws the instance. The entry in the list of service types stays, because other instances share it.</summary>
    public byte[] Goodbye(LanInterface nic) => DnsCodec.Write(new(
        Id: 0, IsResponse: true, [], [.. Records(nic).Where(record => !record.IsNamed(ServiceList)).Select(record => record with { Ttl = 0 })]));

    /// <summary>Interprets a multicast datagram; null if it concerns other services.</summary>
    public LanDatagram? Read(LanInterface nic, IPEndPoint from, ReadOnlySpan<byte> datagram)
    {
        if (!DnsCodec.TryRead(datagram, out DnsMessage? message))
            return null;
        if (!message.IsResponse)
            return Answer(nic, from, message);
        ImmutableArray<LanAdvertisement> found =
            [.. message.Records.OfType<TextRecord>().Select(text => Recognize(nic, message, text)).OfType<LanAdvertisement>()];
        ImmutableArray<ulong> names = NamesIn(message);
        return (found.IsEmpty && names.IsEmpty) || from.Port != MdnsSocket.Port ? null : new LanDatagram.Response(found, names);
    }

    private static string InstanceName(ulong name) => $"{name:x16}.{ServiceType}";

    private static ulong? ParseName(string instance) =>
        ulong.TryParse(instance.Split('.')[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong name)
        && instance.Equals(InstanceName(name), StringComparison.OrdinalIgnoreCase) ? name : null;

    private static ImmutableArray<ulong> NamesIn(DnsMessage message) =>
    [
        .. message.Records.OfType<PointerRecord>()
            .Where(record => record.IsNamed(ServiceType) && record.Ttl >= ServiceTtl / 2).Select(record => ParseName(record.Target)).OfType<ulong>(),
    ];

    private static DnsRecord PointerTo(ulong name) => new PointerRecord(ServiceType, InstanceName(name)) { Ttl = ServiceTtl };

    private static byte[] Tagged(LanInstance instance, string salt) => Encoding.Latin1.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"{instance.Name:x16} {instance.Port} {instance.Rank} {salt}"));

    private static IEnumerable<IPAddress> OnLink(LanInterface nic, DnsMessage response, ServiceRecord service) =>
        response.AddressesOf(service.Host).Select(nic.Neighbour).OfType<IPAddress>().Take(MaxAddresses);

    private static string? ValueOf(TextRecord text, string prefix) =>
        text.Texts.FirstOrDefault(one => one.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];

    private IEnumerable<DnsRecord> Records(LanInterface nic)
    {
        string name = InstanceName(Instance.Name), host = $"{Instance.Name:x16}.local";
        yield return PointerTo(Instance.Name);
        yield return new PointerRecord(ServiceList, ServiceType) { Ttl = ServiceTtl };
        yield return new TextRecord(name, _text) { Ttl = ServiceTtl, IsUnique = true };
        yield return new ServiceRecord(name, host, (ushort)Instance.Port) { Ttl = HostTtl, IsUnique = true };

        // IPv4 and link-local IPv6 first, so that temporary IPv6 addresses cannot displace them.
        foreach (IPAddress address in nic.Addresses.Select(own => own.Address)
            .OrderBy(address => (address.GetAddressBytes().Length, !address.IsIPv6LinkLocal)).Take(MaxAddresses))
        {
            yield return new WebRtc.AddressRecord(host, address) { Ttl = HostTtl, IsUnique = true };
        }
    }

    private LanDatagram? Answer(LanInterface nic, IPEndPoint from, DnsMessage query)
    {
        if (from.Port == MdnsSocket.Port && query.Questions.All(one => !one.WantsUnicast && one.IsAnsweredBy(PointerTo(Instance.Name))))
            return new LanDatagram.Browse(NamesIn(query), IsFirst: !query.Questions.IsEmpty, IsLast: !query.IsTruncated);

        DnsRecord[] records = [.. Records(nic)];
        DnsQuestion[] questions = [.. query.Questions.Where(question => records.Any(record => question.IsAnsweredBy(record) && !IsKnown(record)))];
        if (questions.Length == 0)
            return null;
        if (from.Port == MdnsSocket.Port)
            return new LanDatagram.Query();

        // A forged source address must not turn this peer into a reflector towards other networks.
        return nic.OnLink(from.Address) is null ? null : new LanDatagram.UnicastQuery(DnsCodec.Write(new(
            query.Id, IsResponse: true, [questions[0]], [.. records.Select(record => record with { Ttl = UnicastTtl, IsUnique = false })])));

        bool IsKnown(DnsRecord record) => record is PointerRecord pointer && query.Records.OfType<PointerRecord>().Any(
            known => known.IsNamed(pointer.Name) && known.Target.Equals(pointer.Target, StringComparison.OrdinalIgnoreCase)
                && known.Ttl >= pointer.Ttl / 2);
    }

    private LanAdvertisement? Recognize(LanInterface nic, DnsMessage response, TextRecord text)
    {
        if (ParseName(text.Name) is not { } name || name == Instance.Name || !text.Texts.Contains(Version)
            || ValueOf(text, "s=") is not { } salt || ValueOf(text, "t=") is not { } tag || !Base64Url.IsValid(tag)
            || response.Records.OfType<ServiceRecord>().FirstOrDefault(record => record.IsNamed(text.Name)) is not { Port: > 0 } service)
        {
            return null;
        }

        LanInstance? instance = Enumerable.Range(0, LanInstance.MaxRank + 1)
            .Select(rank => new LanInstance(name, rank, service.Port))
            .FirstOrDefault(candidate => _key.Matches(TagLabel, Tagged(candidate, salt), Base64Url.DecodeFromChars(tag)));
        return instance is null ? null : new(instance, [.. OnLink(nic, response, service)], IsGoodbye: service.Ttl == 0);
    }
}

using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Times the mDNS traffic of one peer: its announcements, its queries, and its responses (RFC 6762).</summary>
/// <param name="sockets">Sends the datagrams.</param>
/// <param name="newService">Creates the records of an instance with a new name.</param>
/// <param name="random">Delays responses.</param>
internal sealed class LanDiscovery(ILanEndpoint sockets, Func<LanService> newService, IActorClock clock, Random random)
{
    private const int MaxTruncatedQueries = 256;

    // §7.2: how long the rest of a query's known answers may take.
    private static readonly TimeSpan ContinuationTimeout = TimeSpan.FromMilliseconds(400);

    private readonly Dictionary<(string Interface, IPAddress From), KnownAnswers> _truncated = [];
    private readonly Dictionary<string, MonotonicTime> _announcedAt = new(StringComparer.Ordinal);
    private LanService _service = newService();
    private TokenBucket _unicastReplies = new(perSecond: 10, burst: 20);
    private LanQuerier[] _queriers = [];

    public ImmutableArray<LanInterface> Interfaces { get; private set; } = [];

    /// <summary>This peer's listener, under its current name.</summary>
    public LanInstance Instance => _service.Instance;

    /// <summary>
    /// Announces this peer and queries on the interfaces that have changed. After a move it takes a new name, so that an observer cannot follow it
    /// from one LAN to the next.
    /// </summary>
    /// <returns>Whether this machine has moved: the addresses of its physical interfaces have changed.</returns>
    public bool OnInterfaces(ImmutableArray<LanInterface> interfaces)
    {
        bool hasMoved = !Location(Interfaces).SetEquals(Location(interfaces));
        if (hasMoved && !Interfaces.IsEmpty)
        {
            SendGoodbye(interfaces.Where(nic => Interfaces.Any(nic.IsSame)));
            _service = newService();
        }

        Interfaces = interfaces;
        foreach (string gone in _announcedAt.Keys.Except(interfaces.Select(nic => nic.Name), StringComparer.Ordinal).ToArray())
            _announcedAt.Remove(gone);
        LanQuerier[] before = _queriers;
        _queriers = [.. interfaces.Select(nic => Array.Find(before, one => !hasMoved && ReferenceEquals(one.Interface, nic)) ?? Start(nic))];
        foreach (LanQuerier ended in before.Except(_queriers))
            ended.Stop();
        return hasMoved;

        static HashSet<IPAddress> Location(ImmutableArray<LanInterface> all) =>
            all.Where(nic => !nic.IsVirtual).SelectMany(nic => nic.StableAddresses).ToHashSet();
    }

    /// <summary>Handles a datagram, and returns the advertisements of other members in it.</summary>
    public ImmutableArray<LanAdvertisement> OnDatagram(LanCallbacks.Datagram datagram)
    {
        LanQuerier? querier = Array.Find(_queriers, one => one.Interface.Name == datagram.Interface.Name);
        switch (_service.Read(datagram.Interface, datagram.From, datagram.Bytes))
        {
            case LanDatagram.Response response:
                querier?.OnResponse(response.Names);
                return response.Advertisements;
            case LanDatagram.Browse browse when querier is not null:
                OnBrowse(querier, datagram.From.Address, browse);
                break;
            case LanDatagram.Query:
                Announce(datagram.Interface.Name, Jitter());
                break;
            case LanDatagram.UnicastQuery unicast when _unicastReplies.TryTake(clock.Now):
                sockets.Send(datagram.Interface, unicast.Reply, datagram.From);
                break;
        }

        return [];
    }

    /// <inheritdoc cref="LanQuerier.Restart" />
    public void RestartQueries() => Array.ForEach(_queriers, querier => querier.Restart());

    public void SendGoodbye() => SendGoodbye(Interfaces);

    private void SendGoodbye(IEnumerable<LanInterface> interfaces)
    {
        foreach (LanInterface nic in interfaces)
            sockets.Send(nic, _service.Goodbye(nic));
    }

    private LanQuerier Start(LanInterface nic)
    {
        Announce(nic.Name, TimeSpan.Zero);
        clock.Once(("announce again", nic.Name), LanBackoff.MinInterval * 1.2, () => Announce(nic.Name, TimeSpan.Zero));      // §8.3
        LanQuerier querier = new(nic, sockets, clock, Jitter);
        querier.Restart();
        return querier;
    }

    private void OnBrowse(LanQuerier querier, IPAddress from, LanDatagram.Browse browse)
    {
        (string Interface, IPAddress From) sender = (querier.Interface.Name, from);
        if (browse.IsFirst)
            FinishQuery(sender);
        else if (!_truncated.ContainsKey(sender))
            return;

        KnownAnswers before = _truncated.GetValueOrDefault(sender);
        KnownAnswers known = new(
            before.ListsThisPeer || browse.Known.Contains(Instance.Name), before.Count + browse.Known.Length,
            before.Unknown + browse.Known.Count(name => name != Instance.Name && !querier.Knows(name)));
        _truncated[sender] = known;
        if (browse.IsLast)
            querier.OnQuery(known.Count, known.Unknown, isLocal: querier.Interface.HasAddress(from));
        if (browse.IsLast || _truncated.Count > MaxTruncatedQueries)
            FinishQuery(sender);
        else if (browse.IsFirst)
            clock.Once(sender, ContinuationTimeout, () => FinishQuery(sender));
    }

    private void FinishQuery((string Interface, IPAddress From) sender)
    {
        clock.Cancel(sender);
        if (_truncated.Remove(sender, out KnownAnswers known) && !known.ListsThisPeer)
            Announce(sender.Interface, Jitter());
    }

    // A query that comes too soon after a response is answered late, not ignored: its sender may have started just after that response.
    private void Announce(string name, TimeSpan delay)
    {
        (string, string) timer = ("announce", name);
        if (clock.IsRunning(timer))
            return;
        clock.Once(timer, LanBackoff.Spaced(delay, clock.Now - _announcedAt.GetValueOrDefault(name)), () =>
        {
            if (sockets.Port == 0 || Interfaces.FirstOrDefault(nic => nic.Name == name) is not { } nic)
                return;
            _announcedAt[name] = clock.Now;
            sockets.Send(nic, _service.Announcement(nic));
        });
    }

    private TimeSpan Jitter() => TimeSpan.FromMilliseconds(random.Next(20, 121));

    private readonly record struct KnownAnswers(bool ListsThisPeer, int Count, int Unknown);
}

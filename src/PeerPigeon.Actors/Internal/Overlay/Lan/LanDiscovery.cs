using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Times the mDNS traffic of one peer: its announcements, its queries, and its responses (RFC 6762).</summary>
/// <param name="sockets">Sends the datagrams.</param>
/// <param name="newService">Creates the records of an instance with a new name.</param>
/// <param name="known">The instances that need not answer a query.</param>
/// <param name="clock">The timers.</param>
/// <param name="random">Delays responses.</param>
internal sealed class LanDiscovery(
    ILanEndpoint sockets, Func<LanService> newService, Func<IEnumerable<ulong>> known, IActorClock clock, Random random)
{
    private const string QueryTimer = "query";

    // §5.2 and §6: at most one query and one response a second.
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, DateTimeOffset> _announcedAt = new(StringComparer.Ordinal);
    private LanService _service = newService();
    private TokenBucket _unicastReplies = new(perSecond: 10, burst: 20);
    private DateTimeOffset _queriedAt = DateTimeOffset.MinValue;
    private DateTimeOffset _searchingSince;
    private TimeSpan _queryInterval;

    public ImmutableArray<LanInterface> Interfaces { get; private set; } = [];

    /// <summary>This peer's listener, under its current name.</summary>
    public LanInstance Instance => _service.Instance;

    /// <summary>Announces this peer under a new name, so that an observer cannot follow it from one address or LAN to the next.</summary>
    public void OnInterfaces(ImmutableArray<LanInterface> interfaces)
    {
        if (!Interfaces.IsEmpty)
        {
            SendGoodbye(interfaces.Where(nic => Interfaces.Any(nic.IsSame)));
            _service = newService();
        }

        Interfaces = interfaces;
        foreach (string gone in _announcedAt.Keys.Except(interfaces.Select(nic => nic.Name), StringComparer.Ordinal).ToArray())
            _announcedAt.Remove(gone);
        AnnounceEverywhere();
        clock.Once("announce again", MinInterval * 1.2, AnnounceEverywhere);      // §8.3
        RestartQueries();
    }

    /// <summary>Handles a datagram, and returns the advertisements of other members in it.</summary>
    public ImmutableArray<LanAdvertisement> OnDatagram(LanCallbacks.Datagram datagram)
    {
        switch (_service.Read(datagram.Interface, datagram.From, datagram.Bytes))
        {
            case LanDatagram.Response response:
                return response.Advertisements;
            case LanDatagram.Query query:
                // All members see the responses, so one member's periodic query serves all (§7.3).
                if (query.IsForMembers && _queryInterval >= LanBackoff.PromptCap && Interfaces.Length == 1)
                    clock.Once(QueryTimer, _queryInterval + Jitter(), Query);
                Announce(datagram.Interface.Name, Jitter());
                break;
            case LanDatagram.UnicastQuery unicast when _unicastReplies.TryTake(clock.Now):
                sockets.Send(datagram.Interface, unicast.Reply, datagram.From);
                break;
        }

        return [];
    }

    /// <summary>Queries soon, and then at doubling intervals, up to those of <see cref="LanBackoff"/>.</summary>
    public void RestartQueries()
    {
        (_searchingSince, _queryInterval) = (clock.Now, MinInterval / 2);
        clock.Once(QueryTimer, Later(Jitter(), _queriedAt), Query);
    }

    public void SendGoodbye() => SendGoodbye(Interfaces);

    private void SendGoodbye(IEnumerable<LanInterface> interfaces)
    {
        foreach (LanInterface nic in interfaces)
            sockets.Send(nic, _service.Goodbye(nic));
    }

    private void Query()
    {
        _queriedAt = clock.Now;
        sockets.Refresh();
        byte[] query = LanService.Query(known());
        foreach (LanInterface nic in Interfaces)
            sockets.Send(nic, query);
        _queryInterval = Min(_queryInterval * 2, LanBackoff.CapAfter(clock.Now - _searchingSince));
        clock.Once(QueryTimer, _queryInterval, Query);

        static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
    }

    private void AnnounceEverywhere()
    {
        foreach (LanInterface nic in Interfaces)
            Announce(nic.Name, TimeSpan.Zero);
    }

    // A query that comes too soon after a response is answered late, not ignored: its sender may have started just after that response.
    private void Announce(string name, TimeSpan delay)
    {
        (string, string) timer = ("announce", name);
        if (clock.IsRunning(timer))
            return;
        clock.Once(timer, Later(delay, _announcedAt.GetValueOrDefault(name)), () =>
        {
            if (sockets.Port == 0 || Interfaces.FirstOrDefault(nic => nic.Name == name) is not { } nic)
                return;
            _announcedAt[name] = clock.Now;
            sockets.Send(nic, _service.Announcement(nic));
        });
    }

    private TimeSpan Later(TimeSpan delay, DateTimeOffset last) => last + MinInterval - clock.Now is var wait && wait > delay ? wait : delay;

    private TimeSpan Jitter() => TimeSpan.FromMilliseconds(random.Next(20, 121));
}

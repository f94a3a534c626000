using Akka.Actor;

namespace Fleet.Month;

/// <summary>Records each day what the fleet uses, and checks that it has stopped growing.</summary>
/// <param name="chain">The fleet, which has stored nothing but its roster yet.</param>
/// <param name="maxGrowth">The allowed factor.</param>
internal sealed class Usage(Chain chain, double maxGrowth)
{
    // The roster is the only thing that may keep growing: by this much for each invitation, admission and removal.
    private const int BytesPerStatement = 260;
    private const int Median = 3;

    private readonly long _initialRosterBytes = chain.Offices[0].Peer.DiskBytes;
    private readonly int _initialStatements = CountStatements(chain);
    private readonly List<Day> _days = [];
    private long _bytes, _hubMessages;

    public void Record()
    {
        long bytes = chain.World.Links.Counters.BytesDelivered;
        long hubMessages = chain.World.Hub.Connections.Counters.MessagesToHubs + chain.World.Hub.Connections.Counters.MessagesToClients;
        long roster = _initialRosterBytes + (BytesPerStatement * (CountStatements(chain) - _initialStatements));
        _days.Add(new(
            chain.Offices.Max(office => office.Peer.DiskBytes) - roster,      // a restored office has less than usual for a week
            chain.Shops.Average(shop => shop.Peer.DiskBytes) - roster,
            CountActors(((ExtendedActorSystem)chain.World.System).Guardian),
            bytes - _bytes,
            hubMessages - _hubMessages));
        (_bytes, _hubMessages) = (bytes, hubMessages);
        chain.Agenda.Log($"{_days[^1]}, {chain.World.Runtime.Steps} steps");
    }

    /// <summary>Compares the last week with an earlier one, which has the same kinds of faults.</summary>
    public string Check() => string.Join(
        ", ",
        Compare("bytes on an office's disk", day => day.OfficeDisk),
        Compare("bytes on a shop's disk", day => day.ShopDisk),
        Compare("actors", day => day.Actors),
        Compare("bytes a day", day => day.Bytes),
        Compare("hub messages a day", day => day.HubMessages));

    private static int CountStatements(Chain chain) => chain.Offices.Max(office => office.Mesh.Roster.GetHistory().Length);

    private static int CountActors(IActorRef actor) => 1 + (actor is ActorRefWithCell parent ? parent.Children.Sum(CountActors) : 0);

    private string Compare(string what, Func<Day, double> measure)
    {
        // Outcomes of durable messages are kept for a week, so the first nine days are a warm-up.
        double[] all = [.. _days.Select(measure)], early = [.. all[9..16].Order()], late = [.. all[^7..].Order()];
        string result = $"{early[Median]:N0} to {late[Median]:N0} {what}";

        // A fault can triple a day's traffic, so a bad week raises the median. Growth also raises the lowest day.
        chain.Agenda.Check(
            late[Median] <= early[Median] * maxGrowth || late[0] <= early[0] * maxGrowth,
            () => $"growth from {result}; by day: {string.Join(' ', all.Select(value => (long)value))}");
        return result;
    }

    private sealed record Day(double OfficeDisk, double ShopDisk, double Actors, double Bytes, double HubMessages);
}

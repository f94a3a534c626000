using Akka.Actor;

namespace Fleet.VirtualTime.Month;

/// <summary>Records the fleet's actors and traffic each day, and checks that they have stopped growing.</summary>
internal sealed class Usage(Chain chain)
{
    private readonly List<Day> _days = [];
    private long _bytes, _hubMessages;

    /// <summary>Whether the last week used no more than an earlier one, which has the same kinds of faults.</summary>
    public bool IsLevel => Trends.All(trend => trend.IsLevel);

    private IEnumerable<Trend> Trends =>
    [
        TrendOf("actors", day => day.Actors, maxGrowth: 1.03),
        TrendOf("bytes a day", day => day.Bytes, maxGrowth: 1.15),
        TrendOf("hub messages a day", day => day.HubMessages, maxGrowth: 1.15),
    ];

    public void Record()
    {
        long bytes = chain.World.Links.Counters.BytesDelivered;
        long hubMessages = chain.World.Hub.Connections.Counters.MessagesToHubs + chain.World.Hub.Connections.Counters.MessagesToClients;
        _days.Add(new(CountActors(((ExtendedActorSystem)chain.World.System).Guardian), bytes - _bytes, hubMessages - _hubMessages));
        (_bytes, _hubMessages) = (bytes, hubMessages);
        chain.Agenda.Log($"{_days[^1]}, {chain.World.Runtime.Steps} steps");
    }

    /// <summary>Fails the test unless <see cref="IsLevel"/>, and returns the figures.</summary>
    public string Check()
    {
        foreach (Trend trend in Trends)
            chain.Agenda.Check(trend.IsLevel, () => $"growth from {trend}; by day: {string.Join(' ', trend.Days.Select(Math.Floor))}");
        return string.Join(", ", Trends);
    }

    private static int CountActors(IActorRef actor) => 1 + (actor is ActorRefWithCell parent ? parent.Children.Sum(CountActors) : 0);

    // In a small fleet, a single restore or outage moves the totals.
    private Trend TrendOf(string what, Func<Day, double> measure, double maxGrowth) =>
        new(what, [.. _days.Select(measure)], chain.Shops.Count >= Chain.FullSize ? maxGrowth : 2);

    private sealed record Trend(string What, double[] Days, double MaxGrowth)
    {
        private readonly double[] _early = [.. Weeks.Early(Days)], _late = [.. Weeks.Last(Days)];

        // A fault can triple a day's traffic, so a bad week raises the median. Growth also raises the lowest day.
        public bool IsLevel => Weeks.Median(_late) <= Weeks.Median(_early) * MaxGrowth || _late.Min() <= _early.Min() * MaxGrowth;

        public override string ToString() => $"{Weeks.Median(_early):N0} to {Weeks.Median(_late):N0} {What}";
    }

    private sealed record Day(double Actors, double Bytes, double HubMessages);
}

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>After any client actions and process failures, all processes converge on the same, correct state.</summary>
[Trait("Tier", "Commit")]
public sealed class ClusterProperties
{
    private const int Processes = 3, Ids = 8, Steps = 60;
    private const string Counts = ",\"capabilities\":[\"counts/1\"]";
    private static readonly string[] Networks = ["gaming", "work"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Id_has_one_session_and_counts_cover_all_processes(int seed)
    {
        using VirtualCluster hub = new(Processes, seed: (ulong)seed);
        Random random = new(seed);
        List<(VirtualClient Client, string Network)> clients = [];
        for (var step = 0; step < Steps; step++)
            Play(hub, random, clients);
        hub.Time.Advance(TimeSpan.FromMinutes(2));

        (VirtualClient Client, string Network)[] present = [.. clients.Where(client => client.Client.IsConnected && !client.Client.IsBroken)];
        Assert.Equal(present.Length, present.Select(client => client.Client.Id).Distinct().Count());
        Assert.Equal(present.Length, Enumerable.Range(0, Processes).Sum(process => (int)hub[process].Counters.Sessions));
        Assert.All(present, client =>
        {
            Assert.Equal($"{present.Count(other => other.Network == client.Network)}+0", client.Client.Counts.Last());
            Assert.All(
                client.Client.Discovered,
                id => Assert.Contains(clients, other => other.Client.Id == id && other.Network == client.Network));
        });
        foreach ((VirtualClient from, string network) in present)
        {
            foreach ((VirtualClient to, _) in present.Where(other => other.Network == network && other.Client != from))
            {
                from.Offer(to, network, $"last of {from.Id}");
                Assert.Contains($"last of {from.Id}", to.Offers);
            }
        }
    }

    private static void Play(VirtualCluster hub, Random random, List<(VirtualClient Client, string Network)> clients)
    {
        switch (random.Next(12))
        {
            case < 6:
                string network = Networks[random.Next(Networks.Length)];
                VirtualClient client = hub.Connect(random.Next(Processes), random.Next(1, Ids + 1));
                client.Announce(network, Counts);
                clients.Add((client, network));
                break;
            case < 8 when clients.Count > 0:
                clients[random.Next(clients.Count)].Client.Break();
                break;
            case 8 when clients.Count > 0:
                clients[random.Next(clients.Count)].Client.AnswersPings = false;
                break;
            case 9:
                hub.LoseEntities();
                break;
            case 10:
                hub.Reconnect();
                break;
            default:
                hub.Time.Advance(TimeSpan.FromSeconds(random.Next(1, 6)));
                break;
        }
    }
}

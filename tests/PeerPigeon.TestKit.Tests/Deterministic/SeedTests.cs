using System.Globalization;
using Akka.Actor;

namespace PeerPigeon.TestKit.Tests.Deterministic;

public sealed class SeedTests
{
    private sealed record Rumour(int Hops);

    /// <summary>Actors that forward messages, restart, stop, watch, set timers and await. Every step is recorded.</summary>
    private static string Trace(ulong seed)
    {
        using var world = new VirtualSystem(seed);
        world.Runtime.AllowException<InvalidOperationException>();
        var trace = new List<string>();
        var peers = new List<IActorRef>();
        void Note(Script actor, string what) => trace.Add(string.Create(
            CultureInfo.InvariantCulture, $"{world.Runtime.Now:mm:ss.fff} {actor.Me.Path} {what} from {actor.From?.Path.Name}"));

        for (var i = 0; i < 12; i++)
        {
            var number = i;
            peers.Add(world.Actor(
                actor =>
                {
                    Note(actor, "starts");
                    actor.OnAsync<Rumour>(async rumour =>
                    {
                        Note(actor, $"hears {rumour.Hops}");
                        if (rumour.Hops % 3 == 0) await Task.Delay(TimeSpan.FromMilliseconds(number), world.Runtime.TimeProvider);
                        if (rumour.Hops == 7 && number == 3) throw new InvalidOperationException("restart");
                        if (rumour.Hops > 0) peers[(number * 5 + rumour.Hops) % peers.Count].Tell(new Rumour(rumour.Hops - 1));
                        Note(actor, "is done");
                    });
                    actor.On<string>(text => Note(actor, text));
                    actor.On<Terminated>(ended => Note(actor, $"{ended.ActorRef.Path.Name} ended"));
                    actor.Timers.StartPeriodicTimer("tick", $"tick {number}", TimeSpan.FromMilliseconds(10 + (number % 3)));
                    if (number > 0) actor.Ctx.Watch(peers[number - 1]);
                },
                $"peer-{number}"));
        }

        foreach (var peer in peers) peer.Tell(new Rumour(9));
        world.System.ActorSelection("/user/peer-*").Ask<string>("nobody answers", TimeSpan.FromMilliseconds(20));
        world.Runtime.Advance(TimeSpan.FromMilliseconds(30));
        world.System.Stop(peers[5]);
        world.Runtime.Advance(TimeSpan.FromMilliseconds(30));
        return string.Join('\n', trace);
    }

    [Fact]
    public void The_same_seed_gives_the_same_run() => Assert.Equal(Trace(42), Trace(42));

    [Fact]
    public void Another_seed_gives_another_order_of_the_same_world()
    {
        Assert.NotEqual(Trace(42), Trace(43));
        Assert.Contains("peer-5 ended", Trace(42), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Ready_actors_are_chosen_about_equally_often()
    {
        var firsts = new int[8];
        for (var seed = 0UL; seed < 400; seed++)
        {
            using var world = new VirtualSystem(seed);
            var first = -1;
            var actors = Enumerable.Range(0, 8).Select(i => world.Actor(a => a.On<string>(_ => first = first < 0 ? i : first))).ToList();
            world.Runtime.RunUntilIdle();
            foreach (var actor in actors) actor.Tell("go");
            world.Runtime.RunUntilIdle();
            firsts[first]++;
        }

        Assert.All(firsts, count => Assert.InRange(count, 25, 80));   // 50 expected, standard deviation 6.6
    }
}

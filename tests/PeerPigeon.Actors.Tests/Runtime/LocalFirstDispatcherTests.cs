using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

public sealed class LocalFirstDispatcherTests
{
    private const int Rounds = 200;
    private const int Actors = 16;

    [Fact]
    public async Task Every_actor_gets_everything_in_order_however_busy_its_thread_is()
    {
        Config settings = ConfigurationFactory.ParseString($$"""
            akka.loglevel = OFF
            akka.actor.default-dispatcher.type = "{{typeof(LocalFirstDispatcherConfigurator).AssemblyQualifiedName}}"
            """);
        using ActorSystem system = ActorSystem.Create("dispatcher", settings);
        TaskCompletionSource all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        IActorRef next = system.ActorOf(Props.Create(() => new Last(Rounds * Actors, all)));
        for (var i = 0; i < Actors; i++)
            next = system.ActorOf(Props.Create<Link>(next, i));

        for (var round = 0; round < Rounds; round++)
            LocalRunQueue.Shared.Run(first => first.Tell(round), next);

        await all.Task.WaitAsync(HangGuard);
    }

    /// <summary>Forwards each message, and adds one of its own.</summary>
    private sealed class Link(IActorRef next, int place) : UntypedActor
    {
        private int _round;

        protected override void OnReceive(object message)
        {
            next.Tell(message);
            if (message is not int round)
                return;
            if (round != _round++)
                next.Tell($"actor {place} got {round} in round {_round}");
            next.Tell((place, round));
        }
    }

    private sealed class Last(int words, TaskCompletionSource all) : UntypedActor
    {
        private readonly int[] _rounds = new int[Actors];
        private int _words;

        protected override void OnReceive(object message)
        {
            if (message is string fault)
                all.TrySetException(new InvalidOperationException(fault));
            else if (message is (int place, int round) && round != _rounds[place]++)
                all.TrySetException(new InvalidOperationException($"the word of actor {place} of round {round} came out of order"));
            else if (message is (int, int) && ++_words == words)
                all.TrySetResult();
        }
    }
}

using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.PubSub;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using static PeerPigeon.Actors.MeshPubSub;

namespace PeerPigeon.Actors.Tests;

public sealed class MediatorBroadcastTests : MessagingSpec
{
    private readonly TestPeer _office, _edge;
    private readonly List<object> _received = [];
    private readonly IActorRef _actor;

    public MediatorBroadcastTests()
    {
        _office = Add("office");
        _edge = Add("edge", mesh => mesh.AllowGlobalFallback = true);
        _actor = World.System.ActorOf(Props.Create(() => new Recorder(_received)));
        Pass(5);
    }

    private IEnumerable<string> Texts => _received.OfType<MeshMessage>().Select(message => $"{message.Content}");

    [Fact]
    public void Actor_gets_broadcasts_and_direct_messages_once_until_it_unsubscribes()
    {
        Call<SubscribeToMessagesAck>(_edge, new SubscribeToMessages(_actor));
        Call<SubscribeToMessagesAck>(_edge, new SubscribeToMessages(_actor));
        Call<UnsubscribeAck>(_edge, new Unsubscribe(Topic: null, _actor));      // ends only events
        Call<SentMessage>(_office, new Broadcast("all"));
        Assert.True(Call<SentDirectMessage>(_office, new SendDirect(To.Name("edge"), "you")).Acknowledged);
        Pass(1);
        Call<UnsubscribeAck>(_edge, new UnsubscribeFromMessages(_actor));
        Call<SentMessage>(_office, new Broadcast("late"));
        Pass(1);

        Assert.Equal(["all", "you"], Texts);
        Assert.Equal([false, true], _received.Cast<MeshMessage>().Select(message => message.Direct));
    }

    [Fact]
    public void Busy_actor_keeps_a_short_mailbox_and_loses_nothing()
    {
        TaskCompletionSource busy = new();
        Call<SubscribeToMessagesAck>(_edge, new SubscribeToMessages(_actor));
        _actor.Tell(busy.Task);
        string[] sent = [.. Enumerable.Range(0, SubscriberMailbox.MaxMessages + 300).Select(number => $"{number}")];

        Array.ForEach(sent, text => Call<SentMessage>(_office, new Broadcast(text)));
        Pass(5);
        Assert.Equal(SubscriberMailbox.MaxMessages, ((ActorRefWithCell)_actor).Underlying.NumberOfMessages);
        busy.SetResult();
        Pass(5);

        Assert.Equal(sent, Texts);
    }

    [Fact]
    public void Actor_learns_of_links_fallback_and_return()
    {
        PeerId before = _office.Id;
        _edge.PubSub.Mediator.Tell(new SubscribeToEvents(_actor) { IncludeLinks = true });
        Pass(1);
        _office.Leave();
        Pass(60);
        _office.Start();
        Pass(60);

        Assert.Equal(before, Assert.Single(Assert.IsType<CurrentState>(_received[0]).Links).PeerId);
        Assert.Collection(
            _received.Where(message => message is PeerLinked or PeerUnlinked or NetworkChanged),
            left => Assert.Equal(before, Assert.IsType<PeerUnlinked>(left).PeerId),
            fallback => Assert.True(Assert.IsType<NetworkChanged>(fallback).Status.IsInFallbackMode),
            joined => Assert.Equal(_office.Id, Assert.IsType<PeerLinked>(joined).PeerId),
            home => Assert.False(Assert.IsType<NetworkChanged>(home).Status.IsInFallbackMode));
    }

    [Fact]
    public void Broadcast_that_may_not_wait_fails_at_once_in_an_empty_network()
    {
        Broadcast impatient = new("hello", new SendOptions { WaitForLink = false });
        Call<SentMessage>(_office, impatient);
        _edge.Leave();
        Pass(1);
        DateTimeOffset start = World.Time.GetUtcNow();

        Fails(MeshErrors.OutboxExpired, () => Call<SentMessage>(_office, impatient));

        Assert.Equal(start, World.Time.GetUtcNow());
    }

    [Fact]
    public void Ordinary_calls_and_a_fallback_cause_no_dead_letter()
    {
        List<string> dead = [];
        World.System.EventStream.Subscribe(new Listener { Received = letter => dead.Add($"{letter}") }, typeof(DeadLetter));

        _edge.PubSub.Mediator.Tell(new SubscribeToMessages(_actor));
        _edge.PubSub.Mediator.Tell(new Broadcast("all"));
        _edge.PubSub.Mediator.Tell(new SendDirect(_office.Id, 1));
        World.Run(() => _edge.Mesh.Dht.PutAsync("key", 1));
        IAsyncDisposable watch = World.Run(() => _edge.Mesh.Dht.SubscribeAsync("key", _ => { }));
        World.Run(() => _edge.Mesh.Storage.StoreAsync("name", 1, new() { Space = DocumentSpace.Shared }));
        World.Run(() => _office.Mesh.DisconnectAsync());
        World.WaitUntil(() => _edge.Mesh.IsUsingGlobalFallback);
        World.Run(() => _office.Mesh.ConnectAsync());
        Pass(60);
        _edge.Mesh.SetAllowGlobalFallback(false);
        World.Run(() => watch.DisposeAsync().AsTask());
        Pass(60);

        Assert.True(dead.Count == 0, string.Join('\n', dead));
    }

    private T Call<T>(TestPeer peer, object command) => World.Run(() => peer.PubSub.Mediator.Ask<T>(command));

    private sealed class Recorder : ReceiveActor
    {
        public Recorder(List<object> received)
        {
            ReceiveAsync<Task>(async busy => await busy);
            ReceiveAny(received.Add);
        }
    }
}

using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Diagnosis and repair from the office.</summary>
[Trait("Tier", "Commit")]
public sealed class RemoteAdministrationTests : ChainSpec
{
    private static readonly To Shop = To.Name("shop-1");

    [Fact]
    public void Ping_gives_the_path_and_the_round_trip_whatever_the_policy_says()
    {
        Open(shops: 2);
        List<int> handled = Serve(Shops[0], ">");
        World.Run(() => Office.Mesh.Roster.SetPolicyAsync("""{ "roles": { } }"""));
        Pass(5);

        MeshMembers.Pong direct = Ping(Office, Shop), forwarded = Ping(Shops[1], Shop);

        Assert.Equal(("shop-1", "direct", "forwarded", "self"), (direct.Name, direct.Path, forwarded.Path, Ping(Shops[0], Shop).Path));
        Assert.InRange(direct.RoundTrip.TotalMilliseconds, 30, 60);
        Assert.InRange(forwarded.RoundTrip.TotalMilliseconds, 60, 120);
        Assert.Empty(handled);
    }

    [Fact]
    public void Ping_names_the_step_that_fails()
    {
        Open(shops: 3);
        Shops[1].Leave();
        using IDisposable cut = World.Partition(Shops[2]);
        Pass(600);
        Shops[0].Crash(isNoticed: false);

        Assert.Contains("has not answered", Failure("shop-1"), StringComparison.Ordinal);
        Assert.Contains("because it was stopped", Failure("shop-2"), StringComparison.Ordinal);
        Assert.Contains("is connected to the hub, but", Failure("shop-3"), StringComparison.Ordinal);
        Assert.Contains("has no member named 'shop-4'", Failure("shop-4"), StringComparison.Ordinal);
        using IDisposable outage = World.Disconnect(Office);
        Pass(300);
        Assert.Contains("this peer has neither a hub nor a link", Failure("shop-2"), StringComparison.Ordinal);

        string Failure(string name) => Assert.Throws<MeshException>(() => Ping(Office, To.Name(name))).Message;
    }

    [Fact]
    public void Status_does_not_present_an_unloaded_queue_as_empty()
    {
        Open(shops: 1);
        World.Run(() => Shops[0].Mesh.EnqueueAsync(To.Name("office-2"), "sales", 1, TimeSpan.FromDays(1)));
        Shops[0].State!.Disk.Latency = TimeSpan.FromMinutes(2);
        Restart(Shops[0]);
        Pass(30);

        Assert.False(World.Run(() => Office.Mesh.Roster.GetStatusAsync(Shop)).IsQueueLoaded);
        Shops[0].State!.Disk.Latency = TimeSpan.Zero;
        Pass(120);
        MeshRoster.MemberStatus status = World.Run(() => Office.Mesh.Roster.GetStatusAsync(Shop));
        Assert.Equal((true, 1), (status.IsQueueLoaded, status.WaitingMessages));
    }

    [Fact]
    public void Admin_lists_retries_and_cancels_the_messages_of_a_shop()
    {
        Open(shops: 1);
        foreach (int sale in Enumerable.Range(0, 450))
            World.Run(() => Shops[0].Mesh.EnqueueAsync(To.Name("office-2"), "sales", sale, TimeSpan.FromSeconds(10)));
        Pass(120);
        IMeshQueue queue = Office.Mesh.Roster.QueueOf(Shop);

        MeshRoster.MemberStatus status = World.Run(() => Office.Mesh.Roster.GetStatusAsync(Shop));
        Assert.Equal(Shops[0].Mesh.GetProblems(), status.Problems);
        Assert.Equal((MeshStatus.Problem.Messages, NodeType.Leaf, 2), (status.Problems.Single().Code, status.NodeType, status.Links.Count));
        IReadOnlyList<QueuedMessage> failed = World.Run(() => queue.ListAsync(new() { To = To.Name("office-2"), State = QueueState.Expired }));
        Assert.Equal(World.Run(() => Shops[0].Mesh.Queue.ListAsync()), failed);
        Assert.Equal(450, World.Run(() => queue.GetUsageAsync()).Outgoing.Single().Failed);

        Assert.Equal(450, World.Run(() => queue.RetryAllAsync(expiresIn: TimeSpan.FromHours(1))));
        string first = World.Run(() => queue.ListAsync(new() { State = QueueState.Waiting, Limit = 1 })).Single().MessageId;
        Assert.Equal(QueueState.Cancelled, World.Run(() => queue.CancelAsync(first)));
        Pass(30);
        List<int> sales = Serve(Offices[1], "sales");
        Pass(120);

        Assert.Equal(Enumerable.Range(1, 449), sales);
        Assert.Empty(EntryOf(Shops[0], Office).Problems);
        Fails(MeshErrors.Forbidden, () => World.Run(() => queue.GetContentAsync(first)));
        Fails(MeshErrors.Forbidden, () => World.Run(() => queue.PurgeAllAsync()));
        Assert.Contains("at the member named 'shop-1'", Assert.Throws<MeshException>(() => World.Run(() => queue.RetryAsync("x"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Admin_retries_one_subscriber_at_a_shop_and_deletes_another_at_its_own_peer()
    {
        Open(shops: 1);
        IAsyncDisposable[] handlers = [Fail("billing"), Fail("shipping")];
        World.Run(() => Offices[1].Mesh.Queue.WaitUntilSubscribedAsync());
        foreach (To to in (To[])[To.Subscribers, To.Any])
            World.Run(() => Shops[0].Mesh.EnqueueAsync(to, "sales", 1, TimeSpan.FromDays(1), new() { MaxAttempts = 1 }));
        Pass(60);
        IMeshQueue queue = Office.Mesh.Roster.QueueOf(Shop);

        SubscriberStatus billing = World.Run(() => queue.GetUsageAsync()).Subscribers[0];
        Assert.Equal(("billing", "sales", Offices[1].Id, 1), (billing.Name, billing.Topics.Single(), billing.Replicas.Single(), billing.Failed));
        Assert.Equal(1, World.Run(() => queue.RetryAllAsync(new() { To = To.Subscriber("billing") })));
        Assert.Equal(["subscriber:shipping"], Addressees(To.Subscriber("shipping")));
        Assert.Equal(["subscriber:billing", "subscriber:shipping"], Addressees(To.Subscribers));

        World.Run(() => handlers[1].DisposeAsync().AsTask());
        Pass(30);
        Fails(MeshErrors.Forbidden, () => World.Run(() => queue.DeleteSubscriberAsync("shipping")));
        World.Run(() => Office.Mesh.Queue.DeleteSubscriberAsync("shipping"));
        Pass(30);
        Assert.Equal(["subscriber:billing"], Addressees(To.Subscribers));

        IAsyncDisposable Fail(string subscriber) =>
            Offices[1].Mesh.Handle<int, int>("sales", (_, _) => throw new IOException("jam"), new() { Subscriber = subscriber });

        string[] Addressees(To to) =>
            [.. World.Run(() => queue.ListAsync(new() { To = to, State = QueueState.Dead })).Select(message => message.Addressee)];
    }

    [Fact]
    public void Older_member_cannot_mistake_a_subscriber_for_any_worker_and_its_usage_is_read()
    {
        RemoteRequest request = new(RemoteRequest.RetryAll) { Failed = new() { To = To.Subscriber("billing") } };
        const string Usage = """{"usage":{"outgoing":[],"incoming":[],"custody":[],"maxBytes":1,"blocked":[],"held":[]}}""";

        Assert.Contains("\"@billing\"", JsonSerializer.Serialize(request, RemoteJson.Default.RemoteRequest), StringComparison.Ordinal);
        Assert.Empty(JsonSerializer.Deserialize(Usage, RemoteJson.Default.RemoteReply)!.Usage!.Subscribers);
    }

    [Fact]
    public void Member_logs_a_change()
    {
        Open(shops: 1);
        List<string> warnings = [];
        World.System.EventStream.SetLogLevel(LogLevel.WarningLevel);
        World.System.EventStream.Subscribe(World.System.ActorOf(Props.Create(() => new Recorder(warnings))), typeof(Warning));
        Restart(Shops[0]);
        Pass(30);

        World.Run(() => Office.Mesh.Roster.QueueOf(Shop).RetryAllAsync());

        Assert.Contains(warnings, line => line.StartsWith("Admin office-1", StringComparison.Ordinal));
    }

    [Fact]
    public void Member_refuses_a_caller_that_only_believes_itself_an_admin()
    {
        Open(shops: 2);
        Fails(MeshErrors.Forbidden, () => World.Run(() => Shops[1].Mesh.Roster.GetStatusAsync(Shop)));
        ManagedNetwork thief = ((PeerPigeonMesh)Shops[1].Mesh).View.Managed!;
        thief.Access = new Lawless(thief);

        MeshException error = Fails(MeshErrors.Forbidden, () => World.Run(() => Shops[1].Mesh.Roster.GetStatusAsync(Shop)));

        Assert.Contains("may not administer 'shop-1'", error.Message, StringComparison.Ordinal);
    }

    private MeshMembers.Pong Ping(TestPeer from, To to) => World.Run(() => from.Mesh.PingAsync(to));

    private sealed class Lawless(ManagedNetwork network) : RosterAccess(network)
    {
        public override MeshException? DenyNonAdmin(Protocol.PeerId peer, string target) => null;
    }

    private sealed class Recorder(List<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Add(((Warning)message).Message.ToString()!);
    }
}

using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Members that are not expected back: temporary ones, and those without state.</summary>
public sealed class TemporaryMemberTests : FormerMemberSpec
{
    [Fact]
    public void Goodbye_forgets_temporary_and_stateless_members_but_no_others()
    {
        TestPeer temporary = AddTemporary("api-1"), stateless = Add("api-2");
        Pass(30);
        AssertRemembered(temporary);

        foreach (TestPeer member in (TestPeer[])[temporary, stateless, Edge])
        {
            member.Leave();
            Pass(5);
        }

        AssertForgotten(temporary);
        AssertForgotten(stateless);
        AssertRemembered(Edge);
        World.Hub.Crash();
        Pass(5);
        Assert.Empty(AskAll(Office, To.Tag("role", "api")));
    }

    [Fact]
    public void Killed_member_is_forgotten_after_a_grace_period_and_gets_its_waiting_messages_if_it_returns()
    {
        TestPeer replica = AddTemporary("api-1");
        Pass(30);
        replica.Crash();
        Pass(180);
        AssertRemembered(replica);

        Pass(300);
        AssertForgotten(replica);

        replica.Start();
        List<int> received = Serve(replica, "flush");
        Pass(60);
        Assert.Single(received);
        AssertRemembered(replica);
    }

    [Fact]
    public void Message_that_waits_for_a_former_replica_is_a_problem_until_it_is_cancelled()
    {
        TestPeer replica = AddTemporary("api-1");
        Pass(30);
        EnqueuedMessage sent = Enqueue(0, "flush", to: To.All);
        Edge.Leave();
        Pass(5);
        Assert.Empty(Office.Mesh.GetProblems());

        replica.Leave();
        Pass(5);
        string detail = Assert.Single(Office.Mesh.GetProblems()).Detail;
        Assert.StartsWith("1 durable message waits for temporary members that have left", detail, StringComparison.Ordinal);

        World.Run(() => Office.Mesh.Queue.CancelAsync(sent.MessageId));
        Pass(5);
        Assert.Empty(Office.Mesh.GetProblems());
    }

    [Fact]
    public void Member_that_leaves_while_the_sender_is_off_is_forgotten_but_keeps_its_pin()
    {
        TestPeer replica = AddTemporary("api-1");
        Pass(30);
        EnqueuedMessage sent = Enqueue(1, to: To.Name("api-1"));
        Office.Leave();
        replica.Leave();
        Pass(600);
        Office.Start();
        Pass(30);
        AssertForgotten(replica);

        TestPeer successor = AddTemporary("api-1");
        Pass(30);

        Assert.Equal(QueueState.Waiting, Describe(sent).State);
        Fails(MeshErrors.NameChanged, () => Enqueue(2, to: To.Name("api-1")));
        AssertRemembered(successor);
    }

    [Fact]
    public void Temporary_claimant_of_a_name_does_not_displace_its_holder()
    {
        Edge.Leave();
        TestPeer claimant = AddTemporary("edge");
        Pass(30);
        claimant.Leave();
        Pass(30);

        Fails(MeshErrors.NameChanged, () => Addressees());
    }

    [Fact]
    public void Sender_that_is_offline_keeps_its_temporary_addressees()
    {
        TestPeer replica = AddTemporary("api-1");
        Pass(30);
        World.Run(() => Office.Mesh.DisconnectAsync());
        Pass(1800);

        Assert.Contains(replica.Id, Addressees());
    }

    [Fact]
    public void Repeated_key_revives_the_other_parts_after_a_member_is_forgotten()
    {
        TestPeer replica = AddTemporary("api-1");
        Pass(30);
        CallOptions keyed = new() { DeduplicationKey = "once" };
        Enqueue(1, seconds: 60, to: To.All, options: keyed);
        replica.Leave();
        Pass(600);
        Restart(Office);
        List<int> received = Serve(Edge);
        Pass(30);

        Enqueue(2, to: To.All, options: keyed);
        Pass(30);

        Assert.Equal([2], received);
    }

    [Fact]
    public void Last_server_is_remembered_until_another_is_seen()
    {
        TestPeer first = Add("server-1", mesh => mesh.NodeType = NodeType.Server);
        Pass(30);
        first.Leave();
        Pass(30);
        Assert.Contains(first.Id, Listed());

        Add("server-2", mesh => mesh.NodeType = NodeType.Server);
        Pass(30);

        Assert.DoesNotContain(first.Id, Listed());
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Hundredth_deployment_costs_what_the_first_did()
    {
        TestPeer replica = AddTemporary("api-0");
        List<long> traffic = [];
        List<int> documents = [];
        for (var deployment = 1; deployment <= 100; deployment++)
        {
            long before = World.Links.Counters.BytesDelivered;
            TestPeer former = replica;
            replica = AddTemporary($"api-{deployment}");
            Serve(replica);
            Pass(30);
            former.Leave();
            Pass(5);
            EnqueuedMessage sent = World.Run(() => Office.Mesh.EnqueueAllAsync(To.Tag("role", "api"), "work", 1, TimeSpan.FromHours(1)));
            Assert.Equal(replica.Id, Assert.Single(sent.Addressees));
            AwaitReceipt(sent);
            traffic.Add(World.Links.Counters.BytesDelivered - before);
            documents.Add(Office.State!.Disk.Read(Office.Mesh.OriginalNetworkName).Count);
        }

        Assert.Equal(4, Listed().Length);
        Assert.Equal(documents[0], documents[^1]);
        Assert.InRange(traffic.TakeLast(20).Average(), 0, 1.2 * traffic.Take(20).Average());
    }
}

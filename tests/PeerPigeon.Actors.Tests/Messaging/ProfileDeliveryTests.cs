using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>When other members learn of a new subscription or handler.</summary>
public sealed class ProfileDeliveryTests : MessagingSpec
{
    // More than may be announced in a burst.
    private const int Jobs = 30;

    [Theory]
    [InlineData(NodeType.Member)]
    [InlineData(NodeType.Leaf)]
    public void Member_that_receives_a_request_knows_the_handlers_that_were_opened_before_it(NodeType type)
    {
        Add("office", mesh => mesh.NodeType = NodeType.Server);
        (TestPeer client, TestPeer server) = (Add("client"), Add("server", mesh => mesh.NodeType = type));
        server.Mesh.Handle<string, string>("start", (topic, message, cancel) => server.Mesh.AskAsync<string>(message.From, topic, 1, cancel));
        Pass(10);

        double seconds = SecondsOf(() => Assert.All(Enumerable.Range(0, Jobs), job =>
        {
            Serve(client, $"confirm.{job}");
            Assert.Equal("client", World.Run(() => client.Mesh.AskAsync<string>(server.Id, "start", $"confirm.{job}")));
        }));

        Assert.InRange(seconds, 0, 6);
    }

    [Fact]
    public void Results_of_a_job_reach_the_subscription_that_was_opened_before_it()
    {
        (TestPeer client, TestPeer server) = (World.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("fleet", false)), Add("server"));
        server.Mesh.Handle<int, string>("work", async (_, cancel) =>
        {
            for (var i = 0; i < 40; i++)
                await server.Mesh.PublishAsync("job.7", new string('x', 50_000), cancel);
            return "done";
        });
        Pass(5);

        List<TopicMessage<string>> rows = Subscribe<string>(client, "job.7");
        Ask(client, To.Any);
        Pass(5);

        Assert.Equal(40, rows.Count);
    }

    [Fact]
    public void Caller_knows_the_handlers_that_were_opened_before_its_reply()
    {
        (TestPeer client, TestPeer server) = (Add("client"), Add("server"));
        server.Mesh.Handle<int, string>("open", (job, _) =>
        {
            Serve(server, $"job.{job}");
            return Task.FromResult($"job.{job}");
        });
        Pass(5);

        Assert.All(Enumerable.Range(0, Jobs), job =>
            Assert.Equal("server", Ask(client, To.Any, World.Run(() => client.Mesh.AskAsync<string>(To.Any, "open", job)))));
    }

    [Fact]
    public void Waiting_covers_a_publisher_that_announces_nothing()
    {
        (TestPeer subscriber, TestPeer publisher) = (Add("subscriber"), World.AddPeer("fleet"));
        for (var i = 0; i < Jobs; i++)
        {
            Subscribe<string>(subscriber, $"other.{i}");
            Pass(0.2);
        }

        List<TopicMessage<string>> rows = Subscribe<string>(subscriber, "rows");
        Assert.InRange(SecondsOf(() => World.Run(() => subscriber.Mesh.WaitUntilKnownAsync())), 0.001, 0.4);
        Publish(publisher, "rows", Enumerable.Repeat(new string('x', 50_000), 40));
        Pass(5);

        Assert.Equal(40, rows.Count);
    }

    [Fact]
    public void Waiting_names_the_member_that_does_not_confirm()
    {
        (TestPeer subscriber, TestPeer near, TestPeer far) = (Add("subscriber"), Add("near"), Add("far"));
        Pass(5);
        using IDisposable cut = World.Partition(far);
        Subscribe<string>(subscriber, "rows");

        World.Run(() => subscriber.Mesh.WaitUntilKnownAsync(near.Id));
        Assert.Contains("far", Fails(MeshErrors.PeerUnreachable, () => World.Run(() => subscriber.Mesh.WaitUntilKnownAsync())).Message);
        Fails(MeshErrors.UnknownPeer, () => World.Run(() => subscriber.Mesh.WaitUntilKnownAsync(To.Name("nobody"))));
    }
}

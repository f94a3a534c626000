using Akka.Event;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

[Trait("Tier", "Commit")]
public sealed class ServiceInFallbackTests() : MessagingSpec("akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [] }")
{
    [Fact]
    public void Lone_service_uses_its_own_endpoints_throughout_a_fallback()
    {
        TestPeer service = AddService("service");
        List<TopicMessage<int>> plain = Subscribe<int>(service, "news"), grouped = Subscribe<int>(service, "jobs", new() { Group = "workers" });
        List<TopicMessage<int>> overheard = Subscribe<int>(World.AddPeer("global"), ">");
        Serve(service, seconds: 1);
        service.Mesh.Accept("greeting", async (stream, _, cancel) => await stream.WriteAsync(new byte[3], cancel));

        Assert.All(Load(service, perSecond: 5, seconds: 30), outcome => Assert.Equal("ok", outcome));
        Assert.True(service.Mesh.IsUsingGlobalFallback);
        World.Run(() => service.Mesh.WaitUntilKnownAsync());
        Publish(service, "news", 1);
        Publish(service, "jobs", 2);

        Assert.All([service.Id, To.Name("service"), To.Tag("role", "service")], to => Assert.Equal("service", Ask(service, to)));
        Assert.Equal("service", Assert.Single(AskAll(service, To.All)).Value);
        Assert.Equal(3, World.Run(async () => await (await service.Mesh.OpenAsync(To.Any, "greeting")).ReadAsync(new byte[8])));
        Assert.Equal([(1, "fleet"), (2, "fleet")], plain.Concat(grouped).Select(message => (message.Value, message.NetworkName.Value)));
        Assert.Empty(overheard);
        Fails(MeshErrors.HomeAway, () => Ask(service, To.Name("office")));
    }

    [Theory]
    [InlineData(NodeType.Member, null, false)]
    [InlineData(NodeType.Member, "workers", false)]
    [InlineData(NodeType.Leaf, null, false)]
    [InlineData(NodeType.Member, null, true)]
    public void Job_that_stops_at_once_delivers_to_a_returning_service(NodeType type, string? group, bool disconnects)
    {
        List<TopicMessage<int>> reports = Subscribe<int>(AddService("service"), "reports", new() { Group = group });
        Pass(60);
        TestPeer job = AddService("job", type);
        Listener log = Warnings();

        Publish(job, "reports", 1, 2, 3);
        if (disconnects)
            World.Run(() => job.Mesh.DisconnectAsync());
        job.Leave();

        Assert.Equal([1, 2, 3], reports.Select(message => message.Value));
        Assert.DoesNotContain(log.Messages, IsDrop);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    public void Job_waits_for_the_count_of_a_slow_hub(bool mayFallBack, double latency)
    {
        List<TopicMessage<int>> reports = Subscribe<int>(Add("service", mesh => mesh.AllowGlobalFallback = mayFallBack), "reports");
        Pass(60);
        World.Hub.Slow(TimeSpan.FromSeconds(latency / 2));
        TestPeer job = AddService("job");

        Publish(job, "reports", 1);
        job.Leave();

        Assert.Single(reports);
    }

    [Fact]
    public void Returning_service_does_not_take_itself_for_the_whole_network()
    {
        TestPeer service = AddService("service");
        Serve(service);
        Pass(60);
        Serve(AddService("other"));
        Pass(2);
        Assert.True(service.Mesh.IsUsingGlobalFallback);

        Assert.Equal(2, AskAll(service, To.All).Count);
    }

    [Fact]
    public void Returning_service_that_stops_delivers_to_the_members_at_home()
    {
        TestPeer service = AddService("service");
        Subscribe<int>(service, "news");
        Pass(60);
        List<TopicMessage<int>> news = Subscribe<int>(AddService("other"), "news");
        Pass(2);
        Assert.True(service.Mesh.IsUsingGlobalFallback);

        Publish(service, "news", 1);
        service.Leave();

        Assert.Single(news);
    }

    [Theory]
    [InlineData(true, 0, 9)]
    [InlineData(true, 3, 9)]
    [InlineData(false, 0, 3)]
    [InlineData(false, 20, 1)]
    public void Job_without_a_disk_hands_over_its_documents_before_it_stops(bool mayFallBack, int startup, int maxSeconds)
    {
        TestPeer service = Add("service", mesh => mesh.AllowGlobalFallback = mayFallBack);
        Pass(60);
        TestPeer job = World.AddPeer("fleet");
        Listener log = Warnings();
        Pass(startup);

        World.Run(() => job.Mesh.Storage.Counter("runs").AddAsync(1));

        Assert.InRange(SecondsOf(job.Leave), 0, maxSeconds);
        Assert.Equal(1, World.Run(() => service.Mesh.Storage.Counter("runs").GetAsync()));
        Assert.DoesNotContain(log.Messages, IsUnshared);
    }

    [Fact]
    public void Lone_job_without_a_disk_stops_at_once_and_reports_its_documents()
    {
        TestPeer job = World.AddPeer("fleet");
        Listener log = Warnings();
        World.Run(() => job.Mesh.Storage.Counter("runs").AddAsync(1));

        Assert.InRange(SecondsOf(job.Leave), 0, 0.5);
        Assert.Contains(log.Messages, IsUnshared);
    }

    [Fact]
    public void Stop_does_not_wait_for_a_returning_service_without_a_message_for_it()
    {
        AddService("service");
        Pass(60);
        TestPeer job = AddService("job");
        Serve(job);
        Pass(1);

        Assert.InRange(SecondsOf(job.Leave), 0, 0.1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Job_without_other_members_stops_within_two_seconds_and_warns_only_if_it_cannot_know_that(bool isHubDown)
    {
        if (isHubDown)
            World.Hub.Crash();
        TestPeer job = AddService("job");
        Listener log = Warnings();
        Publish(job, "reports", 1);

        Assert.InRange(SecondsOf(job.Leave), 0, 2.1);
        Assert.Equal(isHubDown, log.Messages.Exists(IsDrop));
    }

    [Fact]
    public void Job_gives_up_on_a_service_that_it_cannot_reach_and_logs_the_loss()
    {
        TestPeer service = AddService("service");
        Subscribe<int>(service, "reports");
        Pass(60);
        TestPeer job = AddService("job");
        World.Links.ForbidLink(job.Id, service.Id);
        Listener log = Warnings();
        Publish(job, "reports", 1);

        Assert.InRange(SecondsOf(job.Leave), 20, 23);
        Assert.Contains(log.Messages, IsDrop);
    }

    private static bool IsDrop(object logged) => $"{logged}".Contains("were dropped", StringComparison.Ordinal);

    private static bool IsUnshared(object logged) => $"{logged}".Contains("may be lost", StringComparison.Ordinal);

    private TestPeer AddService(string name, NodeType type = NodeType.Member) =>
        Add(name, mesh => (mesh.AllowGlobalFallback, mesh.NodeType) = (true, type));

    private Listener Warnings()
    {
        Listener log = new();
        World.System.EventStream.Subscribe(log, typeof(Warning));
        return log;
    }
}

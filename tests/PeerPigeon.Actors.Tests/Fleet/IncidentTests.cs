using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What an operator sees during the incidents of the runbooks.</summary>
public sealed class IncidentTests : ChainSpec
{
    public IncidentTests() => Open(shops: 1);

    private TestPeer Shop => Shops[0];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Retry_after_a_start_includes_what_expired_meanwhile_unless_it_was_handled(bool wasHandled)
    {
        World.Run(() => Shop.Mesh.EnqueueAsync(To.Name("office-1"), "sales", 1, TimeSpan.FromMinutes(1)));
        Pass(5);
        Shop.Crash();
        Pass(wasHandled ? 0 : 120);
        List<TopicMessage<int>> sales = Subscribe<int>(Office, "sales");
        Pass(120);
        Start(Shop);

        int retried = World.Run(() => Shop.Mesh.Queue.RetryAllAsync(new FailedQuery { State = QueueState.Expired }));
        Pass(30);

        Assert.Equal(wasHandled ? 0 : 1, retried);
        Assert.Single(sales);
    }

    [Fact]
    public void Name_is_offline_until_its_replacement_joins()
    {
        Shop.Crash();
        string invitation = World.Run(() => Office.Mesh.Roster.InviteAsync(new MeshRoster.InviteOptions { Name = "shop-1", Replace = true }));
        Assert.False(Assert.Single(Office.Mesh.GetMemberTable(), member => member.Name == "shop-1").IsOnline);

        World.AddPeer(mesh =>
        {
            mesh.Invitation = invitation;
            mesh.StatePath = "state";
            mesh.RequireManagedNetwork = true;
        });
        Pass(60);
        Assert.True(Assert.Single(Office.Mesh.GetMemberTable(), member => member.Name == "shop-1").IsOnline);
    }

    [Fact]
    public void Removed_machine_does_not_wait_for_documents()
    {
        Shop.Crash();
        World.Run(() => Office.Mesh.Roster.RemoveAsync(To.Name("shop-1")));
        Shop.Start();

        Assert.InRange(SecondsOf(() => World.Run(() => Shop.Mesh.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromMinutes(1)))), 0, 15);
    }

    [Fact]
    public void Problem_has_the_error_of_the_signed_hub()
    {
        Spare.Crash();
        World.Run(() => Office.Mesh.Roster.SetHubsAsync([Spare.Address]));
        Pass(60);

        Assert.Contains($"{Spare.Address} (", Assert.Single(Shop.Mesh.GetProblems()).Detail, StringComparison.Ordinal);
    }
}

using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What the office knows of members that are absent or in trouble.</summary>
public sealed class MemberTableTests : ChainSpec
{
    [Fact]
    public void Offline_members_come_first_and_outlast_a_restart_of_the_office()
    {
        Open(shops: 3, mesh => mesh.Tags["region"] = "north");
        DateTimeOffset stopped = World.Time.GetUtcNow();
        Shops[1].Leave();
        Shops[2].Crash(isNoticed: false);
        Pass(3 * 3600);

        Restart(Office);
        Pass(60);

        IReadOnlyList<MeshMembers.Entry> table = Office.Mesh.GetMemberTable();
        Assert.Equal(["shop-2", "shop-3", "office-1", "office-2", "shop-1"], table.Select(member => member.Name));
        Assert.Equal(["it was stopped", "it stopped answering", null, null, null], table.Select(member => member.OfflineReason));
        Assert.Equal([null, null, "self", "direct", "direct"], table.Select(member => member.Path));
        Assert.All(table.Take(2), member => Assert.InRange(member.LastSeen!.Value, stopped, stopped.AddSeconds(60)));
        Assert.All(table, member => Assert.Equal((MeshContext.Agent, "north"), (member.Agent, member.Tags["region"])));
        Assert.Matches(
            "member .*shop-3.* is offline .* since .*, because it stopped answering",
            Fails(MeshErrors.UnknownPeer, () => Ask(Office, To.Name("shop-3"))).Message);
    }

    [Fact]
    public void Admin_that_is_a_leaf_sees_all_members()
    {
        Open(shops: 3);
        TestPeer laptop = Admit("laptop", "admin", NodeType.Leaf);
        Pass(30);

        Assert.Equal(6, laptop.Mesh.GetMemberTable().Count(member => member.IsOnline));
    }

    [Fact]
    public void Table_of_another_network_is_not_shown()
    {
        TestPeer server = Add("server", mesh => (mesh.NodeType, mesh.StatePath) = (NodeType.Server, "state"));
        Add("leaf", mesh => mesh.NodeType = NodeType.Leaf);
        Pass(30);
        Assert.Equal(["leaf", "server"], server.Mesh.GetMemberTable().Select(member => member.Name));

        World.Run(() => server.Mesh.DisconnectAsync());
        server.Mesh.SetNetworkName("other");
        World.Run(() => server.Mesh.ConnectAsync());
        Pass(30);

        Assert.Equal(["server"], server.Mesh.GetMemberTable().Select(member => member.Name));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(4)]
    [InlineData(40)]
    public void Asking_all_yields_an_error_for_a_member_that_runs_but_is_out_of_reach(int shops)
    {
        Open(shops);
        using IDisposable cut = World.Partition(Shops[0]);
        Pass(600);

        List<MemberReply<string>> replies = AskAll(Office, AllShops);

        Assert.Equal(shops, replies.Count);
        Assert.Equal(("shop-1", MeshErrors.PeerUnreachable),
            replies.Where(one => one.Error is not null).Select(one => (one.FromName, one.Error!.Code)).Single());
    }

    [Theory]
    [InlineData("till-2")]
    [InlineData(null)]
    public void Ordinary_member_without_a_roster_gets_an_error_for_an_unreachable_member(string? name)
    {
        TestPeer office = Add("office"), unreachable = Add("till-2", mesh => mesh.Name = name);
        Serve(Add("till-1"));
        Serve(unreachable);
        Pass(30);
        using IDisposable cut = World.Partition(unreachable);
        Pass(600);

        Assert.Equal(
            [("till-1", null), (name, MeshErrors.PeerUnreachable)], AskAll(office, To.All).Select(reply => (reply.FromName, reply.Error?.Code)));
    }

    [Fact]
    public void Member_that_returns_with_a_new_id_takes_the_place_of_the_former_one()
    {
        TestPeer office = Add("office"), first = Add("till", mesh => mesh.StatePath = "state");
        Serve(first);
        Pass(30);
        first.Leave();
        Pass(30);
        Assert.False(EntryOf(first, office).IsOnline);

        TestPeer second = Add("till", mesh => mesh.StatePath = "state");
        Pass(30);

        Assert.Equal([office.Id, second.Id], office.Mesh.GetMemberTable().Select(member => member.PeerId));
        second.Leave();
        Pass(30);
        MemberReply<string> reply = Assert.Single(World.Run(async () =>
            await office.Mesh.AskAllAsync<string>(To.All, "work", 1, new CallOptions { IncludeAbsent = true }).ToListAsync()));
        Assert.Equal(("till", MeshErrors.UnknownPeer), (reply.FromName, reply.Error?.Code));
    }

    [Fact]
    public void Leaf_that_asks_by_tag_learns_of_an_unreachable_member_that_it_has_never_seen()
    {
        Open(shops: 4, mesh => mesh.Tags["region"] = mesh.NodeType == NodeType.Leaf ? "north" : "south");
        using IDisposable cut = World.Partition(Shops[1]);
        Pass(600);

        List<MemberReply<string>> replies = AskAll(Shops[0], To.Tag("region", "north"));

        Assert.Equal((4, "shop-2", MeshErrors.PeerUnreachable), (replies.Count, replies[^1].FromName, replies[^1].Error?.Code));
    }

    [Fact]
    public void Leaf_does_not_take_a_member_without_the_handler_for_an_absent_one()
    {
        Open(shops: 4);
        Serve(Shops[1], "stock");
        Pass(5);

        Assert.Equal(["shop-2"], AskAll(Shops[0], AllShops, "stock").Select(reply => reply.FromName));
    }

    [Fact]
    public void Asking_all_names_offline_members_only_on_request()
    {
        Open(shops: 3);
        Shops[0].Leave();
        Pass(600);

        Assert.Equal(2, AskAll(Office, AllShops).Count);
        List<MemberReply<string>> replies = World.Run(async () =>
            await Office.Mesh.AskAllAsync<string>(AllShops, "work", 1, new CallOptions { IncludeAbsent = true }).ToListAsync());
        Assert.Equal((3, "shop-1", MeshErrors.UnknownPeer), (replies.Count, replies[^1].FromName, replies[^1].Error?.Code));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Asking_all_just_after_a_hub_outage_has_an_outcome_for_every_shop()
    {
        Open(shops: 20);
        World.Hub.Crash();
        using (World.Partition(Offices))
        {
            Shops.ForEach(Restart);
            Pass(600);
            World.Hub.Start();
            World.WaitUntil(() => Office.Mesh.GetStatus().Connected);
        }

        Assert.Equal(20, AskAll(Office, AllShops).Count);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Waiting_for_a_shop_after_a_hub_outage_leaves_the_others_their_whole_timeout(bool returns)
    {
        Open(shops: 3);
        List<int>[] handled = [.. Shops[1..].Select(shop => Serve(shop, "count", seconds: 6))];
        Shops[0].Leave();
        World.Hub.Crash();
        Pass(20);
        World.Hub.Start();
        World.WaitUntil(() => Office.Mesh.GetStatus().Connected);
        Pass(1);

        List<MemberReply<string>> replies = [];
        Task call = World.Begin(async () => replies = await Office.Mesh.AskAllAsync<string>(AllShops, "count", 1).ToListAsync());
        Pass(1);
        if (returns)
        {
            Start(Shops[0]);
            Serve(Shops[0], "count");
        }

        World.WaitUntil(() => call.IsCompleted);
        Assert.Equal(
            [returns ? null : MeshErrors.PeerUnreachable, null, null],
            replies.OrderBy(reply => reply.FromName, StringComparer.Ordinal).Select(reply => reply.Error?.Code));
        Assert.All(handled, requests => Assert.Single(requests));
    }

    [Fact]
    public void Isolated_shop_lists_its_problems_after_a_grace_period()
    {
        Open(shops: 1);
        StopOffices();
        World.Hub.Crash();
        Pass(10);
        Assert.Empty(ProblemsOf(Shops[0]));

        Pass(60);
        Assert.Equal([MeshStatus.Problem.NoHub, MeshStatus.Problem.NoServer], ProblemsOf(Shops[0]));

        World.Hub.Start();
        Offices.ForEach(Start);
        Pass(30);
        Assert.Empty(ProblemsOf(Shops[0]));
    }

    [Fact]
    public void Problems_reach_the_office_once_and_stay_known_while_the_shop_is_off()
    {
        Open(shops: 3);
        World.Run(() => Shops[0].Mesh.EnqueueAsync(To.Name("office-1"), "unhandled", 1, TimeSpan.FromSeconds(10)));
        Shops[1].ClockOffset = TimeSpan.FromDays(2);
        Restart(Shops[1]);
        Pass(300);

        Assert.Equal([[MeshStatus.Problem.Messages], [MeshStatus.Problem.WrongClock], []], Reported());
        Assert.Empty(ProblemsOf(Offices[1]));
        Pass(3600);
        Assert.InRange(KilobytesOf(() => Pass(3600)), 0, 10);

        Shops[0].Crash();
        Shops[1].ClockOffset = TimeSpan.Zero;
        Pass(300);
        Assert.Equal([[MeshStatus.Problem.Messages], [], []], Reported());

        string[][] Reported() => [.. Shops.Select(shop => EntryOf(shop, Offices[1]).Problems.Select(problem => problem.Code).ToArray())];
    }
}

using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The hubs and servers that an admin signs, and servers that stay at every hub.</summary>
[Trait("Tier", "Commit")]
public sealed class SignedHubTests : ChainSpec
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void All_members_move_also_one_that_was_off(bool isOldHubUp)
    {
        Open(shops: 4);
        Shops[0].Leave();

        SetHubs(Spare.Address);
        Pass(15);
        AssertAt(Spare);
        if (!isOldHubUp)
            World.Hub.Crash();
        Start(Shops[0]);
        AssertServed();
        Pass(60);

        AssertAt(Spare);
        World.Hub.Crash();
        World.Peers.ToList().ForEach(Restart);
        Pass(5);
        AssertAt(Spare);
    }

    [Theory]
    [InlineData(NodeType.Server)]
    [InlineData(NodeType.Member)]
    public void Ordinary_member_that_has_missed_a_move_follows(NodeType office)
    {
        Offices.Add(World.AddFirstAdmin(mesh => (mesh.NetworkName, mesh.Name, mesh.StatePath, mesh.NodeType) = ("chain", "office", "state", office)));
        TestPeer laptop = Admit("laptop", "shop", NodeType.Member);
        Pass(30);
        laptop.Leave();
        SetHubs(Spare.Address);
        Pass(60);

        // Without a server, only the former hub can bring them together.
        if (office == NodeType.Server)
            World.Hub.Crash();
        Start(laptop);
        Pass(60);

        AssertAt(Spare);
    }

    [Fact]
    public void Shop_that_has_missed_a_move_finds_servers_that_have_joined_since()
    {
        Open(shops: 1);
        Shops[0].Leave();
        SetHubs(Spare.Address);
        Pass(30);
        Restart(Admit("office-3", "admin", NodeType.Server, mesh => mesh.SignalingUrl = Spare.Address));
        Pass(30);
        StopOffices();

        Start(Shops[0]);

        AssertServed();
    }

    [Fact]
    public void Mistyped_address_strands_nobody()
    {
        Open(shops: 2);
        SetHubs(Spare.Address);
        Pass(15);
        World.Hub.Crash();

        SetHubs(new Uri("ws://typo.example"));
        Pass(15);
        SetHubs(new Uri("ws://tpyo.example"));
        Pass(15);
        World.Peers.ToList().ForEach(Restart);
        Pass(30);

        AssertAt(Spare);
        Pass(30);
        Assert.Equal([MeshStatus.Problem.NoHub], ProblemsOf(Office));
        Shops.Add(Admit("new-shop", "shop", NodeType.Leaf));
        AssertServed();
    }

    [Fact]
    public void Hub_that_the_application_has_chosen_is_used_after_a_restart()
    {
        Open(shops: 0);
        World.Run(() => Office.Mesh.ConnectAsync(Spare.Address));
        Pass(5);
        World.Hub.Crash();

        Restart(Office);
        Pass(60);

        Assert.Equal((true, Spare.Address), (Office.Mesh.GetStatus().Connected, Office.Mesh.GetStatus().SignalingUrl));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leaf_meets_its_servers_although_the_first_hub_refuses_one_side(bool isLeafRefused)
    {
        Open(shops: 0);
        SetHubs(World.Hub.Address, Spare.Address);
        string invitation = World.Run(() => Office.Mesh.Roster.InviteAsync("shop", ["shop"]));
        if (isLeafRefused)
            Pass(30);
        else
            Join();
        World.Hub.Connections.Options = World.Hub.Connections.Options with { Refusal = 1 };

        // Without a remembered address, only a hub can bring them together.
        if (isLeafRefused)
            Join();
        else
            Offices.ForEach(Restart);

        AssertServed();

        void Join()
        {
            Shops.Add(World.AddPeer(mesh => (mesh.Invitation, mesh.StatePath, mesh.NodeType) = (invitation, "state", NodeType.Leaf)));
            World.WaitUntil(() => Shops[0].Mesh.GetPeers().Count == 2, TimeSpan.FromSeconds(30));
            Pass(0.5);
        }
    }

    [Fact]
    public void Only_named_members_are_servers()
    {
        Open(shops: 6);
        World.Run(() => Office.Mesh.Roster.SetServersAsync(["office-1"]));
        TestPeer impostor = Admit("impostor", "shop", NodeType.Server);
        Pass(60);

        Assert.All(Shops, shop => Assert.Equal([Office.Id], shop.Mesh.GetPeers().Select(link => link.PeerId)));
        Assert.Equal(NodeType.Member, EntryOf(impostor, Office).NodeType);
        Assert.Contains("pigeon servers set", impostor.Mesh.GetProblems().Single().Remedy, StringComparison.Ordinal);

        World.Run(() => Office.Mesh.Roster.SetServersAsync(["office-1", "office-2"]));
        Pass(60);

        Assert.All(Shops, shop => Assert.True(AreLinked(shop, Offices[1]) && AreLinked(shop, Office)));
    }

    [Fact]
    public void Bad_lists_are_refused()
    {
        Open(shops: 1);

        Fails(MeshErrors.Forbidden, () => World.Run(() => Shops[0].Mesh.Roster.SetHubsAsync([Spare.Address])));
        Fails(MeshErrors.BadCommand, () => SetHubs(new Uri("ftp://a.example")));
        Fails(MeshErrors.BadCommand, () => SetHubs(new Uri("ws://a.example/?access_token=secret")));
        Fails(MeshErrors.UnknownPeer, () => World.Run(() => Office.Mesh.Roster.SetServersAsync(["ofice-1"])));
        Fails(MeshErrors.BadCommand, () => World.Run(() => Office.Mesh.Roster.SetServersAsync(["shop-1"])));
        Assert.Empty(Office.Mesh.Roster.GetSnapshot().Hubs);
    }

    [Theory]
    [InlineData("wss", "wss", "?access_token=secret")]
    [InlineData("ws", "ws", "?access_token=secret")]
    [InlineData("wss", "ws", "")]
    [InlineData("https", "http", "")]
    public void Signed_hub_inherits_a_token_unless_it_lacks_the_TLS_of_the_former_hub(string former, string next, string query) =>
        Assert.Equal(query, ManagedHubs.InheritToken(new($"{next}://b.example"), [new($"{former}://a.example/?access_token=secret")]).Query);

    [Fact]
    public void Token_is_not_shown()
    {
        Open(shops: 1);
        World.Run(() => Office.Mesh.Roster.SetHubsAsync([new("ws://a.example/?access_token=secret")], includeTokens: true));
        Pass(30);

        MeshRoster roster = Shops[0].Mesh.Roster;
        string shown = string.Join(' ', [.. roster.GetHistory(), .. roster.OwnHubs, .. roster.GetSnapshot().Hubs, (object)Shops[0].Mesh.GetStatus()]);
        Assert.Contains("set the hubs to ws://a.example", shown, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", shown, StringComparison.Ordinal);
    }

    [Fact]
    public void Voided_list_is_reported_and_can_be_signed_again()
    {
        Open(shops: 1);
        Offices[1].Crash();
        SetHubs(Spare.Address, World.Hub.Address);
        Pass(15);
        Office.Crash();
        using (World.Disconnect(Offices[1]))
        {
            Start(Offices[1]);
            World.Run(() => Offices[1].Mesh.Roster.RemoveAsync(Office.Id, force: true));
        }

        Pass(120);
        Assert.Contains("set the hubs", Offices[1].Mesh.Roster.GetSnapshot().Voided.Single().Description, StringComparison.Ordinal);
        World.Run(() => Offices[1].Mesh.Roster.RepairAsync(statementIds: null));
        Pass(15);

        Assert.Equal([Spare.Address, World.Hub.Address], Shops[0].Mesh.Roster.GetSnapshot().Hubs.ToArray());
        Assert.Empty(Offices[1].Mesh.Roster.GetSnapshot().Voided);
    }

    private void SetHubs(params Uri[] hubs) => World.Run(() => Office.Mesh.Roster.SetHubsAsync(hubs));

    private void AssertAt(TestHub hub) => Assert.All(
        World.Peers.Where(peer => peer.IsRunning).Select(peer => peer.Mesh.GetStatus()),
        status => Assert.Equal((true, hub.Address), (status.Connected, status.SignalingUrl)));
}

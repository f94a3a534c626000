using System.ComponentModel.DataAnnotations;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class InvitationTests : ManagedSpec
{
    [Fact]
    public void New_invitation_withdraws_one_that_only_a_wrong_clock_takes_for_expired()
    {
        string lost = Invite("shop-1");
        Office.ClockOffset = TimeSpan.FromDays(2);
        Invite("shop-1");
        Office.ClockOffset = TimeSpan.Zero;

        TestPeer finder = Redeem(lost);

        AssertForbidden("withdrawn", () => finder.Mesh.Roster.WaitUntilAdmittedAsync());
    }

    [Fact]
    public void Invitation_gives_network_name_and_roles_and_works_once()
    {
        string invitation = Invite("shop-31");
        TestPeer shop = Redeem(invitation);
        AwaitAdmission(shop);

        Assert.Equal(("chain", "shop-31"), (shop.Mesh.NetworkName.Value, shop.Mesh.GetStatus().Name));
        Assert.Equal(["shop"], shop.Mesh.Roster.Roles);
        Assert.Equal("office", Office.Mesh.Roster.GetSnapshot().Members.Single(member => member.PeerId == shop.Id).AdmittedBy);
        AssertRefused("already been used", invitation);
        Assert.Equal(["office", "shop-31"], NamesAt(Office));
    }

    [Fact]
    public void Invitation_expires_after_a_day()
    {
        (string early, string late) = (Invite("early"), Invite("late"));
        World.Advance(TimeSpan.FromHours(23.9));
        AwaitAdmission(Redeem(early));
        World.Advance(TimeSpan.FromHours(0.2));

        AssertRefused("expired", late);
        Assert.Empty(Office.Mesh.Roster.GetSnapshot().Invitations);
    }

    [Fact]
    public void Another_admin_lists_and_withdraws_an_invitation()
    {
        TestPeer deputy = Admit("deputy", "admin");
        string invitation = Invite("shop-31");
        Pass(1);
        Assert.Equal([("shop-31", "office")], deputy.Mesh.Roster.GetSnapshot().Invitations.Select(open => (open.Name, open.IssuedBy)));

        World.Run(() => deputy.Mesh.Roster.WithdrawAsync("shop-31"));

        AssertRefused("withdrawn", invitation);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(20 * 3600)]
    public void Newcomer_reports_that_it_is_waiting_for_the_issuer(int seconds)
    {
        TestPeer deputy = Admit("deputy", "admin");
        string invitation = Invite("shop-31");
        Office.Leave();
        TestPeer shop = Redeem(invitation);
        Pass(seconds);

        Assert.Equal(MeshRoster.Admission.Waiting, shop.Mesh.Roster.State);
        Assert.Contains("waiting for admin", shop.Mesh.Roster.Reason, StringComparison.Ordinal);
        Fails(MeshErrors.NotConnected, () => Publish(shop, "sales", 1));
        Assert.False(shop.Mesh.IsUsingGlobalFallback || deputy.Mesh.IsUsingGlobalFallback);
        Assert.Empty(shop.Mesh.Roster.GetHistory());

        Office.Start();
        Assert.InRange(SecondsOf(() => AwaitAdmission(shop)), 0, 30);
    }

    [Theory]
    [InlineData(true, "has been removed")]
    [InlineData(false, "no longer an admin")]
    public void Invitation_of_an_admin_that_is_gone_fails_with_that_reason(bool isRemoved, string reason)
    {
        TestPeer deputy = Admit("deputy", "admin");
        string invitation = Invite("shop-31");
        Pass(1);
        Office.Crash();
        World.Run(() => isRemoved ? deputy.Mesh.Roster.RemoveAsync(Office.Id) : deputy.Mesh.Roster.SetRolesAsync(Office.Id, []));

        AssertRefused(reason, invitation);
    }

    [Fact]
    public void Hub_token_cannot_be_included_without_one() =>
        Fails(MeshErrors.BadCommand, () => World.Run(() => Office.Mesh.Roster.InviteAsync(new() { Name = "shop-31", IncludeHubToken = true })));

    [Fact]
    public void Crash_at_any_moment_of_the_redemption_can_be_retried()
    {
        for (var step = 0; step < 16; step++)
        {
            TestPeer shop = Redeem(Invite($"shop-{step}"));
            Pass(step * 0.025);
            Restart(step % 4 == 3 ? Office : shop);
            AwaitAdmission(shop);
            shop.Leave();
        }

        Assert.Equal(17, NamesAt(Office).Length);
    }

    [Fact]
    public void Service_can_call_at_once_and_restarts_with_its_used_invitation()
    {
        Serve(Office);
        TestPeer shop = Redeem(Invite("shop-31"));
        Assert.Equal("office", Ask(shop, To.Name("office")));

        World.Advance(TimeSpan.FromDays(2));
        Restart(shop);

        Assert.Equal("office", Ask(shop, To.Name("office")));
    }

    [Fact]
    public void Wrong_clock_of_the_newcomer_does_not_expire_its_invitation()
    {
        TestPeer shop = Redeem(Invite("shop-31"));
        shop.ClockOffset = TimeSpan.FromDays(400);
        Restart(shop);

        AwaitAdmission(shop);
        Assert.Equal(["office", "shop-31"], NamesAt(shop));
    }

    [Fact]
    public void Restored_admin_learns_that_its_invitation_was_used()
    {
        string invitation = Invite("shop-31");
        Action restore = Office.State!.Roster.BackUp();
        AwaitAdmission(Redeem(invitation));
        Office.Crash();
        restore();
        Office.Start();

        AssertRefused("already been used", invitation);
    }

    [Fact]
    public void Replacement_takes_the_name_and_roles_and_removes_the_old_machine()
    {
        TestPeer old = Admit("shop-31");
        Fails(MeshErrors.Conflict, () => Invite("shop-31"));

        Fails(MeshErrors.UnknownPeer, () => Replace("shop-13"));
        string lost = Replace("shop-31");
        TestPeer fresh = Redeem(Replace("shop-31"));
        AwaitAdmission(fresh);
        Pass(5);

        Assert.Equal(MeshRoster.Admission.Removed, old.Mesh.Roster.State);
        Assert.Equal(["shop"], fresh.Mesh.Roster.Roles);
        Assert.Equal(fresh.Id, World.Run(() => Office.Mesh.ResolveAsync(To.Name("shop-31"))));
        AssertRefused("replaced by a later one", lost);

        string Replace(string name) => World.Run(() => Office.Mesh.Roster.InviteAsync(name, [], replace: true));
    }

    [Theory]
    [InlineData("a.b")]
    [InlineData("*")]
    [InlineData(">")]
    [InlineData("")]
    [InlineData("shop 31")]
    public void Member_name_must_be_a_single_token(string name) => Fails(MeshErrors.BadName, () => Invite(name));

    [Fact]
    public void Only_admins_can_change_the_roster()
    {
        TestPeer shop = Admit("shop-31");

        AssertForbidden("role 'admin'", () => shop.Mesh.Roster.InviteAsync("friend", ["admin"]));
        AssertForbidden("role 'admin'", () => shop.Mesh.Roster.RemoveAsync(Office.Id));
        AssertForbidden("role 'admin'", () => shop.Mesh.Roster.SetPolicyAsync(null));
        Fails(MeshErrors.NotManaged, () => Add("stranger").Mesh.Roster.GetSnapshot());
    }

    [Fact]
    public void Member_cannot_claim_another_name() =>
        Assert.Throws<ValidationException>(() => Redeem(Invite("shop-31"), mesh => mesh.Name = "office"));

    private void AssertRefused(string reason, string invitation)
    {
        TestPeer peer = Redeem(invitation);
        AssertForbidden(reason, () => peer.Mesh.Roster.WaitUntilAdmittedAsync());
        Assert.Empty(peer.Mesh.Roster.GetHistory());
    }
}

using PeerPigeon.Actors.Hosting;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The office dies, and is removed at a laptop that has missed an admission, a removal and the policy.</summary>
public sealed class StaleAdminTests : ManagedSpec
{
    private readonly TestPeer _laptop, _shop, _stolen, _late;

    public StaleAdminTests()
    {
        (_laptop, _shop, _stolen) = (Admit("laptop", "admin"), Admit("shop"), Admit("stolen"));
        _laptop.Leave();
        _late = Admit("late");
        _stolen.Crash();
        Remove(_stolen);
        Allow("'serve': ['work']");
        Office.Crash();
    }

    [Theory]
    [InlineData("remove")]
    [InlineData("demote")]
    [InlineData("replace")]
    [Trait("Tier", "Commit")]
    public void Revocation_fails_without_a_member_to_compare_with_and_voids_nothing_with_one(string kind)
    {
        _shop.Leave();
        _late.Leave();
        _laptop.Start();
        Assert.Contains("--force", Fails(MeshErrors.NotConnected, Revoke).Message, StringComparison.Ordinal);

        _shop.Start();
        Revoke();
        Pass(5);

        Assert.False(ViewOf(_shop).Managed!.Roster.IsAdmin(Office.Id));
        Assert.DoesNotContain(_shop.Mesh.Roster.GetHistory(), statement => statement.IsVoid);

        void Revoke() => World.Run(() => kind switch
        {
            "remove" => _laptop.Mesh.Roster.RemoveAsync(Office.Id),
            "demote" => _laptop.Mesh.Roster.SetRolesAsync(Office.Id, ["shop"]),
            _ => _laptop.Mesh.Roster.InviteAsync("office", [], replace: true),
        });
    }

    [Fact]
    public void Target_itself_is_no_partner_for_the_comparison()
    {
        _shop.Leave();
        _late.Leave();
        Office.Start();
        _laptop.Start();

        Fails(MeshErrors.NotConnected, () => Remove(Office, _laptop));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Forced_removal_is_reported_and_repaired_without_a_visit() => RepairForcedRemovalAfter(seconds: 60);

    [Fact]
    [Trait("Category", "Long")]
    public void Forced_removal_can_still_be_repaired_a_day_later() => RepairForcedRemovalAfter(seconds: 24 * 3600);

    [Fact]
    [Trait("Tier", "Commit")]
    public void Member_whose_admission_was_signed_again_no_longer_redeems_its_invitation()
    {
        using (World.Disconnect(_laptop))
        {
            _laptop.Start();
            World.Run(() => _laptop.Mesh.Roster.RemoveAsync(Office.Id, force: true));
        }

        Pass(120);
        World.Run(() => _laptop.Mesh.Roster.RepairAsync(null));
        Pass(120);
        Restart(_late);
        AwaitAdmission(_late);

        Assert.Null(ViewOf(_late).Managed!.Admission.Invitation);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Only_the_chosen_statements_are_signed_again_and_dismissed_ones_stay_void()
    {
        ForceRemoval();
        MeshRoster roster = _laptop.Mesh.Roster;
        Fails(MeshErrors.NotFound, () => World.Run(() => roster.RepairAsync(["0123456789ab"])));

        World.Run(() => roster.RepairAsync([roster.GetSnapshot().Voided[1].Id]));
        Assert.Equal(2, World.Run(() => roster.DismissAsync(statementIds: null)).Length);

        Assert.Equal(["laptop", "shop"], NamesAt(_laptop));
        Assert.Empty(roster.GetSnapshot().Problems);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Recovery_grants_admin_at_once_and_signs_its_removal_after_the_comparison()
    {
        _shop.Leave();
        _late.Leave();
        Assert.False(Recover(force: false));
        _laptop.Start();
        Pass(3600);
        Restart(_laptop);
        Assert.Contains("office", NamesAt(_laptop));
        Assert.Contains("recovery key", Assert.Single(_laptop.Mesh.Roster.GetSnapshot().Problems), StringComparison.Ordinal);

        _shop.Start();
        Pass(30);

        Assert.Equal(["laptop", "late", "shop"], NamesAt(_shop));
        Assert.StartsWith("the recovery key removed office", _shop.Mesh.Roster.GetHistory()[^1].Description, StringComparison.Ordinal);
        Assert.Null(_laptop.State!.Roster.Recovery);
    }

    [Fact]
    public void Forced_recovery_signs_at_once_and_ends_a_waiting_one()
    {
        Recover(force: false);

        Assert.True(Recover(force: true));

        Assert.Equal((false, null), (ViewOf(_laptop).Managed!.Roster.IsMember(Office.Id), _laptop.State!.Roster.Recovery));
    }

    private bool Recover(bool force) =>
        ManagedSetup.Recover(ViewOf(_laptop).Managed!, World.RecoveryKey, To.Name("office"), lastValid: null, World.Time.GetUtcNow(), force);

    private void RepairForcedRemovalAfter(int seconds)
    {
        ForceRemoval();
        Pass(seconds);
        MeshRoster.Snapshot damaged = _laptop.Mesh.Roster.GetSnapshot();
        Assert.Equal(["admitted", "removed", "set"], damaged.Voided.Select(statement => statement.Description.Split(' ')[1]));
        Assert.Contains("pigeon repair", Assert.Single(damaged.Problems), StringComparison.Ordinal);

        World.Run(() => _laptop.Mesh.Roster.RepairAsync(statementIds: null));
        Serve(_late);
        Pass(30);

        Assert.All([_laptop, _shop, _late], peer => Assert.Equal(["laptop", "late", "shop"], NamesAt(peer)));
        Assert.False(_shop.Mesh.Roster.Check(_shop.Id, "write", "default").IsAllowed);
        Assert.Empty(_laptop.Mesh.Roster.GetSnapshot().Problems);
        Assert.Equal("late", Ask(_laptop, To.Name("late")));
    }

    private void ForceRemoval()
    {
        using (World.Disconnect(_laptop))
        {
            _laptop.Start();
            Assert.InRange(SecondsOf(() => World.Run(() => _laptop.Mesh.Roster.RemoveAsync(Office.Id, force: true))), 0, 1);
        }

        Pass(60);
    }
}

using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>The rules by which rosters merge, with real signatures and without a network.</summary>
[Trait("Tier", "Commit")]
public sealed class RosterRuleTests : IDisposable
{
    private readonly List<EcdsaPeerKey> _keys = [];
    private readonly EcdsaPeerKey _recovery;
    private readonly ManagedNetwork _anna, _ben, _shop;

    public RosterRuleTests()
    {
        _recovery = NewKey();
        _anna = Open("anna", _recovery.Id);
        At(_anna).Promote(_recovery);
        (_ben, _shop) = (Admit(_anna, "ben", "admin"), Admit(_anna, "shop", "shop"));
        Merge(_anna, _ben, _shop);
    }

    public void Dispose() => _keys.ForEach(key => key.Dispose());

    [Fact]
    public void Removal_of_an_admin_keeps_its_earlier_statements_and_voids_the_others()
    {
        Admit(_ben, "early", "shop");
        Merge(_anna, _ben);
        At(_anna).Remove(_ben.Self);
        ManagedNetwork accomplice = Admit(_ben, "accomplice", "admin");
        Admit(accomplice, "friend", "shop");
        At(_ben).Remove(_shop.Self);
        At(_ben).SetPolicy("""{"roles":{}}""");

        AssertMembers("anna early shop", _anna, _ben, accomplice, _shop);
        Assert.Null(_shop.Roster.Policy);
    }

    [Fact]
    public void Admins_that_remove_each_other_are_both_removed_until_the_recovery_key_decides()
    {
        At(_anna).Remove(_ben.Self);
        At(_ben).Remove(_anna.Self);
        AssertMembers("shop", _anna, _ben, _shop);

        ManagedSetup.Recover(_anna, _recovery, _ben.Self, lastValid: null, DateTimeOffset.UnixEpoch);

        AssertMembers("anna shop", _anna, _shop);
        Assert.True(_shop.Roster.IsAdmin(_anna.Self));
    }

    [Fact]
    public void Recovery_key_makes_a_member_an_admin_and_another_key_does_not()
    {
        Assert.Throws<MeshException>(() => ManagedSetup.Recover(_shop, NewKey(), remove: null, lastValid: null, DateTimeOffset.UnixEpoch));
        ManagedSetup.Recover(_shop, _recovery, remove: null, lastValid: null, DateTimeOffset.UnixEpoch);
        At(_shop).Remove(_anna.Self);

        AssertMembers("ben shop", _shop, _ben);
    }

    [Fact]
    public void Void_removal_of_an_admin_that_has_signed_more_since_is_not_signed_again()
    {
        ManagedNetwork spare = Admit(_anna, "spare", "admin");
        At(_anna).Remove(_ben.Self);
        Admit(_ben, "accomplice", "shop");
        At(spare).Remove(_anna.Self);
        Merge(spare, _anna, _ben);

        MeshException refused = Assert.Throws<MeshException>(() => At(spare).Repairs.SignAgain(ids: null));

        Assert.Contains("--last-valid", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Concurrent_or_void_removal_holds_the_messages_of_a_replaced_member()
    {
        At(_anna).Invite(new() { Name = "shop", Replace = true });
        Assert.Equal(StoredMessages.Deliver, _anna.Roster.Former.Find(_shop.Self)!.Messages);
        At(_ben).Remove(_shop.Self);
        At(_anna).Remove(_ben.Self);
        Merge(_anna, _ben);
        Assert.Equal(StoredMessages.Hold, _anna.Roster.Former.Find(_shop.Self)!.Messages);

        At(_anna).Repairs.Decide(To.Name("shop"), StoredMessages.Deliver);

        Assert.Equal(StoredMessages.Deliver, _anna.Roster.Former.Find(_shop.Self)!.Messages);
    }

    [Fact]
    public void Conflict_among_policies_of_an_earlier_version_is_only_reported()
    {
        _anna.Sign(new(StatementKind.Policy) { Text = """{"roles":{"shop":{"call":["a"]}}}""" });
        _ben.Sign(new(StatementKind.Policy) { Text = """{"roles":{"shop":{"call":["b"]}}}""" });
        Merge(_anna, _ben);

        Assert.Equal((true, false), (_anna.Review.HasPolicyConflict, _anna.Review.NeedsIntersection));
    }

    [Fact]
    public void Removal_wins_over_a_concurrent_change_of_roles()
    {
        At(_anna).Remove(_shop.Self);
        At(_ben).SetRoles(_shop.Self, ["admin"]);
        At(_ben).SetRoles(_shop.Self, ["admin", "pilot"]);

        AssertMembers("anna ben", _anna, _ben);
    }

    [Fact]
    public void Demotion_voids_concurrent_statements_and_can_be_undone()
    {
        At(_anna).SetRoles(_ben.Self, ["shop"]);
        Admit(_ben, "concurrent", "shop");
        AssertMembers("anna ben shop", _anna, _ben);
        Assert.Throws<MeshException>(() => At(_ben).SetPolicy(null));

        At(_anna).SetRoles(_ben.Self, ["admin"]);
        Merge(_anna, _ben);
        Admit(_ben, "later", "shop");

        AssertMembers("anna ben later shop", _anna, _ben);
    }

    [Fact]
    public void Key_is_replaced_again_after_concurrent_removals()
    {
        ManagedNetwork one = Admit(_anna, "one", "shop"), two = Admit(_anna, "two", "shop");
        Merge(_anna, _ben);
        At(_anna).Remove(one.Self);
        At(_ben).Remove(two.Self);
        uint[] known = [KeyOf(_anna), KeyOf(_ben)];

        Send(_anna, _shop);
        Assert.Equal(known[0], KeyOf(_shop));
        Send(_ben, _shop);

        Assert.DoesNotContain(KeyOf(_shop), known);

        static uint KeyOf(IMessageKeys keys) => keys.Current().Hint;
    }

    [Fact]
    public void Forged_statements_and_those_of_another_network_are_refused()
    {
        RosterStatement removal = new(StatementKind.Remove)
        {
            Subject = _ben.Self, Grant = _anna.Roster.Find(_anna.Self)!.Grant!.Statement.Id, Parents = _anna.Read(journal => journal.Graph.Heads),
        };
        RosterStatement[] forgeries =
        [
            removal.Sign(_recovery.Id, bytes => _shop.Key.Sign(bytes)),
            removal.Sign(NewKey().Id, bytes => _anna.Key.Sign(bytes)),
            (removal with { Grant = _shop.Roster.Find(_shop.Self)!.Admission.Statement.Id }).Sign(_recovery.Id, bytes => _shop.Key.Sign(bytes)),
            (removal with { Grant = null, RootKey = _shop.Roster.Find(_shop.Self)!.Admission.Statement.SubjectKey })
                .Sign(_recovery.Id, bytes => _shop.Key.Sign(bytes)),
        ];

        Assert.All(forgeries, forgery => Assert.False(_ben.Accept(new([forgery.Encoded], [], HasMore: false))));
        Assert.True(_ben.Roster.IsMember(_ben.Self));
        Assert.True(_ben.Accept(new([removal.Sign(_recovery.Id, bytes => _anna.Key.Sign(bytes)).Encoded], [], HasMore: false)));
        Assert.False(_ben.Roster.IsMember(_ben.Self));
    }

    [Fact]
    [Trait("Category", Fuzz.Category)]
    public void Roster_does_not_depend_on_the_order_of_arrival()
    {
        var random = new Random(67);
        for (var round = 0; round < Fuzz.Rounds(25); round++)
        {
            List<ManagedNetwork> all = [Open("first", _recovery.Id)];
            At(all[0]).Promote(_recovery);
            for (var step = 0; step < 30; step++)
                Act(all, all[random.Next(all.Count)], all[random.Next(all.Count)], random.Next(step < 4 ? 1 : 7));

            Merge([.. all]);
            Assert.Single(all.Select(one => $"{Describe(one.Roster)} {one.Roster.Policy?.Text}").Distinct());
        }

        void Act(List<ManagedNetwork> all, ManagedNetwork actor, ManagedNetwork other, int action)
        {
            if (!actor.Roster.IsAdmin(actor.Self) || action > 4)
                Send(other, actor);
            else if (action == 0)
                all.Add(Admit(actor, $"member-{all.Count}", "admin"));
            else if (action == 1)
                At(actor).SetPolicy($$"""{ "roles": { "role-{{random.Next(100)}}": {} } }""");
            else if (actor != other && actor.Roster.IsMember(other.Self) && action == 2)
                At(actor).Remove(other.Self);
            else if (actor != other && actor.Roster.IsMember(other.Self))
                At(actor).SetRoles(other.Self, [action == 3 ? "shop" : "admin"]);
        }

        static string Describe(Roster roster) =>
            string.Join(' ', roster.Members.Select(one => $"{one.Name}:{string.Join('+', one.Roles)}").Order(StringComparer.Ordinal));
    }

    private static RosterAdministration At(ManagedNetwork admin) => new(admin, () => 0);

    private static void Send(ManagedNetwork from, ManagedNetwork to) => Assert.True(to.Accept(from.Read(journal => new RosterMessage.Batch(
        [.. journal.Graph.Nodes.Select(node => node.Statement.Encoded)], [.. journal.Keys.Keys.Select(one => one.Key.Encoded)], HasMore: false))));

    private static void Merge(params ManagedNetwork[] peers)
    {
        Array.ForEach(peers, peer => Send(peer, peers[0]));
        Array.ForEach(peers, peer => Send(peers[0], peer));
    }

    private static void AssertMembers(string names, params ManagedNetwork[] peers)
    {
        Merge(peers);
        Assert.All(peers, peer => Assert.Equal(names, string.Join(' ', peer.Roster.Members.Select(one => one.Name).Order(StringComparer.Ordinal))));
    }

    private ManagedNetwork Admit(ManagedNetwork admin, string name, string role)
    {
        ManagedNetwork member = Open(name, admin.Profile.Root);
        At(admin).Admit(member.Self, member.Key.PublicKey, name, [role], invitation: null);
        Send(admin, member);
        return member;
    }

    private ManagedNetwork Open(string name, PeerId root) => new(
        new(NetworkName.Parse("chain"), root, new byte[32], [], name), new VirtualRosterStore(), NewKey(), new EcdsaSignatureVerifier(),
        new Random(_keys.Count));

    private EcdsaPeerKey NewKey()
    {
        _keys.Add(EcdsaPeerKey.Create());
        return _keys[^1];
    }
}

using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A wrong policy can be seen before, undone afterwards, and loses nothing silently.</summary>
[Trait("Tier", "Commit")]
public sealed class PolicyMistakeTests() : ManagedSpec("akka.loglevel = WARNING")
{
    [Theory]
    [InlineData("publish")]
    [InlineData("enqueue")]
    [InlineData("store")]
    public void First_call_after_a_start_waits_for_the_corrected_policy(string call)
    {
        TestPeer shop = Admit("shop");
        Allow("'publish': ['typo']");
        shop.Crash();
        Allow("'publish': ['status'], 'write': ['default']");
        shop.Start();

        Assert.InRange(SecondsOf(() => World.Run(() => call switch
        {
            "publish" => shop.Mesh.PublishAsync("status", 1),
            "enqueue" => shop.Mesh.EnqueueAsync(To.Name("office"), "status", 1, TimeSpan.FromDays(1)),
            _ => shop.Mesh.Storage.StoreAsync("status", 1),
        })), 0, 10);
    }

    [Fact]
    public void Denied_call_waits_only_for_a_while_and_an_allowed_one_not_at_all()
    {
        TestPeer shop = Admit("shop");
        Allow("'write': ['default']");
        Office.Leave();
        Restart(shop);

        Assert.InRange(SecondsOf(() => Store(shop, "status", 1)), 0, 1);
        Assert.InRange(SecondsOf(() => Fails(MeshErrors.Forbidden, () => Publish(shop, "status", 1))), 28, 31);
        Assert.InRange(SecondsOf(() => Fails(MeshErrors.Forbidden, () => Publish(shop, "status", 1))), 0, 1);
    }

    [Theory]
    [InlineData("prices.eu", null)]
    [InlineData(">", null)]
    [InlineData("prices.eu", "tills")]
    public void Denied_publications_count_as_missed_once_they_are_allowed(string pattern, string? group)
    {
        TestPeer shop = Admit("shop");
        List<TopicMessage<int>> got = Subscribe<int>(shop, pattern, new() { Group = group });
        foreach (string topic in new[] { "prices", "pirces", "prices" })
        {
            Allow($"'subscribe': ['{topic}.*']");
            Publish(Office, "secret", 1);
            Publish(Office, "prices.eu", 1, 2, 3);
            Pass(60);
        }

        Assert.Equal((6, 3), (got.Count, got.Sum(message => message.Missed)));
    }

    [Fact]
    public void Work_for_a_tag_is_warned_about_once_and_work_for_a_role_never()
    {
        Listener log = new();
        World.System.EventStream.Subscribe(log, typeof(Warning));

        foreach (To workers in (To[])[To.Role("office"), To.Tag("site", "north"), To.Tag("site", "south")])
            World.Run(() => Office.Mesh.EnqueueAsync(workers, "sales", 1, TimeSpan.FromDays(1)));
        Pass(1);

        Assert.Contains("site=north", $"{Assert.Single(log.Messages.OfType<Warning>()).Message}", StringComparison.Ordinal);
    }

    [Fact]
    public void Record_is_hidden_while_its_publisher_is_denied()
    {
        TestPeer shop = Admit("shop");
        World.Run(() => shop.Mesh.Dht.PutAsync("address", 1));
        Allow("'use': []");
        Assert.Null(World.Run(() => Office.Mesh.Dht.GetAsync("address")));

        World.Run(() => Office.Mesh.Roster.RevertPolicyAsync());
        Pass(5);

        Assert.Equal(1, World.Run(() => Office.Mesh.Dht.GetAsync<int>("address")));
    }

    [Fact]
    public void Denial_uses_no_attempt_of_a_durable_message()
    {
        TestPeer shop = Admit("shop");
        World.Run(() => shop.Mesh.EnqueueAsync(To.Name("office"), "work", 1, TimeSpan.FromDays(1), new CallOptions { MaxAttempts = 1 }));
        Allow("'publish': ['typo']");
        List<int> handled = Serve(Office);
        Pass(600);
        Assert.Empty(handled);

        Allow("'publish': ['work']");
        Pass(61);

        Assert.Equal([1], handled);
    }

    [Fact]
    public void Preview_names_who_loses_what_and_revert_returns_to_the_previous_policy()
    {
        (TestPeer shop, _, _) = (Admit("shop-1"), Admit("shop-2"), Admit("wall", "display"));
        MeshRoster roster = Office.Mesh.Roster;
        Fails(MeshErrors.NotFound, () => roster.PreviewRevert());
        Allow("'publish': ['sales.{name}', 'logs.*'], 'write': ['{name}'], 'read': ['config']");
        string? before = roster.GetSnapshot().Policy;

        MeshRoster.PolicyChange change = roster.PreviewPolicy(
            """{ "roles": { "shop": { "publish": ["sales.shop-1", "logs.>"], "read": ["shop-*"], "write": ["config"] } } }""");

        Assert.Equal(
            ["publish sales.{name}: shop-2", "write {name}: shop-1 shop-2"],
            change.Losses.Select(loss => $"{loss.Action} {loss.Subject}: {string.Join(' ', loss.Members)}"));
        Assert.Equal(before, roster.GetSnapshot().Policy);
        Allow("'publish': ['typo']");
        World.Run(() => roster.RevertPolicyAsync());
        Pass(3);
        Assert.Equal(before, shop.Mesh.Roster.GetSnapshot().Policy);
    }

    [Fact]
    public void Revert_goes_back_past_several_bad_policies()
    {
        MeshRoster roster = Office.Mesh.Roster;
        Allow("'publish': ['sales']");
        string? good = roster.GetSnapshot().Policy;
        Array.ForEach(["slaes", "sails", "slaes"], typo => Allow($"'publish': ['{typo}']"));

        Assert.Null(roster.PreviewRevert(steps: 3).Policy);
        Fails(MeshErrors.NotFound, () => roster.PreviewRevert(steps: 4));
        World.Run(() => roster.RevertPolicyAsync(steps: 2));

        Assert.Equal(good, roster.GetSnapshot().Policy);
    }

    [Fact]
    public void Concurrent_policies_are_intersected_once_and_reported_until_an_admin_sets_one()
    {
        (TestPeer deputy, TestPeer shop) = (Admit("deputy", "admin"), Admit("shop"));
        using (World.Partition(deputy))
        {
            Allow("'call': ['refund', 'stock.*']");
            World.Run(() => deputy.Mesh.Roster.SetPolicyAsync("""{ "roles": { "shop": { "call": ["stock.eu", "prices"] } } }"""));
        }

        Pass(600);
        int revision = shop.Mesh.Roster.GetSnapshot().Revision;
        Restart(Office);
        Pass(600);

        Assert.Equal(("""{"roles":{"shop":{"call":["stock.eu"]}}}""", revision), shop.Mesh.Roster.GetSnapshot() is var end ? (end.Policy, end.Revision) : default);
        Assert.Contains("pigeon policy set", Assert.Single(Office.Mesh.Roster.GetSnapshot().Problems), StringComparison.Ordinal);
        Allow("'call': ['refund']");
        Assert.True(shop.Mesh.Roster.Check(shop.Id, "call", "refund").IsAllowed);
        Assert.Empty(deputy.Mesh.Roster.GetSnapshot().Problems);
    }

    [Fact]
    public void Intersection_allows_exactly_what_both_policies_allow()
    {
        string[] topics = ["a", "b", "a.a", "a.b", "b.a", "a.a.a", "a.b.a"], patterns = [.. topics, "*", ">", "a.*", "*.a", "a.>", "*.*.a", "*.>"];
        string[] buckets = ["a", "ab", "b"], prefixes = [.. buckets, "*", "a*", "ab*"];
        Random random = new(1);
        for (var round = 0; round < 500; round++)
        {
            (AccessPolicy one, AccessPolicy other) = (Any(), Any());
            AccessPolicy both = PolicyRules.Intersect(one, other)!;
            foreach ((Permission permission, string subject) in topics.Select(topic => (Permission.Call, topic))
                .Concat(buckets.SelectMany(bucket => new[] { (Permission.Read, bucket), (Permission.Write, bucket) })))
                Assert.Equal(Allows(one, permission, subject) && Allows(other, permission, subject), Allows(both, permission, subject));
        }

        static bool Allows(AccessPolicy policy, Permission permission, string subject) => policy.Rules.Any(rule => rule.Allows(permission, subject));

        AccessPolicy Any() => AccessPolicy.OfStatement(
            $$"""{ "roles": { "shop": { "call": [{{Some(patterns)}}], "read": [{{Some(prefixes)}}], "write": [{{Some(prefixes)}}] } } }""")!;

        string Some(string[] choices) => string.Join(',', random.GetItems(choices, random.Next(3)).Select(choice => $"\"{choice}\""));
    }
}

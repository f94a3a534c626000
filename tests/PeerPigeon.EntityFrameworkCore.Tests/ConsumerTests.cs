using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Named and unnamed consumers on one database.</summary>
[Trait("Tier", "Commit")]
public sealed class ConsumerTests(Postgres postgres) : InboxSpec(postgres)
{
    private static readonly Guid ReleasedKeyOfFirstSale = Guid.Parse("3840dc11-b60b-5c06-14f6-5b72e32f03e9");

    [Theory, OnSqlite, OnPostgres]
    public async Task Each_service_handles_a_message_once_although_it_has_two_instances(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        MeshInbox<Store>[] billing = [NewInbox("billing"), NewInbox("billing")];
        MeshInbox<Store>[] shipping = [NewInbox("shipping"), NewInbox("shipping")];

        foreach (TopicMessage<int> sale in Enumerable.Range(1, 10).Select(number => Sale(number)))
        {
            bool[] committed = await Task.WhenAll(billing.Concat(shipping).Select(inbox => BookAsync(inbox, database, sale)));
            Assert.Single(committed[..2], true);
            Assert.Single(committed[2..], true);
        }

        Assert.Equal(20, database.Booked.Length);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Rolling_upgrade_to_a_name_repeats_no_effect_in_either_direction(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        MeshInbox<Store> named = NewInbox("billing");

        Assert.True(await BookUnnamedAsync(database, Sale(1)));
        Assert.Equal([ReleasedKeyOfFirstSale], KeysOf(database));
        Assert.False(await BookAsync(named, database, Sale(1)));
        Assert.False(await BookAsync(named, database, Sale(1)));
        Assert.True(await BookAsync(named, database, Sale(2)));
        Assert.False(await BookUnnamedAsync(database, Sale(2)));

        Assert.Equal([1, 2], database.Booked);
    }

    [Theory, OnPostgres]
    public async Task Consumer_that_is_overtaken_during_its_effect_yields_only_to_an_unnamed_one(Provider provider)
    {
        IsolationLevel[] levels = [IsolationLevel.ReadCommitted, IsolationLevel.RepeatableRead, IsolationLevel.Serializable];

        // An added column makes the inbox use SaveChanges, as on other providers.
        foreach ((IsolationLevel level, bool isAudited) in levels.SelectMany(level => ((IsolationLevel, bool)[])[(level, false), (level, true)]))
        {
            Database database = await NewDatabaseAsync(provider, isAudited ? options => new AuditedStore(options) : null);
            MeshInbox<Store> slow = NewInbox("billing", level);

            Assert.False(await BookAsync(slow, database, Sale(1), _ => BookUnnamedAsync(database, Sale(1))));
            Assert.True(await BookAsync(slow, database, Sale(2), _ => BookAsync(NewInbox("shipping", level), database, Sale(2))));

            Assert.Equal([1, 2, 2], database.Booked);
        }
    }

    [Fact]
    public async Task Stored_keys_of_a_named_consumer_are_stable()
    {
        Database database = await NewDatabaseAsync();

        await BookAsync(NewInbox("billing"), database, Sale(1));

        Guid[] expected =
            [ReleasedKeyOfFirstSale, Guid.Parse("629e349a-a7c3-6b32-284c-62ce91e9d401"), Guid.Parse("4d2788b6-69d5-3c99-a9d7-11581c378816")];
        Assert.Equal(expected.Order(), KeysOf(database).Order());
    }

    [Fact]
    public void Blank_name_and_dirty_reads_are_refused()
    {
        Assert.Throws<ArgumentException>(() => NewInbox(" "));
        Assert.Throws<ArgumentOutOfRangeException>(() => NewInbox("billing", IsolationLevel.ReadUncommitted));
    }

    [Fact]
    public async Task Host_without_a_consumer_name_does_not_start()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSqlite<Store>("Data Source=:memory:").AddMeshInbox<Store>();
        using IHost host = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("has no ConsumerName", error.Message, StringComparison.Ordinal);
    }

    private static Guid[] KeysOf(Database database) => database.Use(db => db.Set<InboxKey>().Select(key => key.Id).ToArray());
}

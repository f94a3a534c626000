using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Version 0.4.0 stored a member with the other library's <c>[JsonIgnore]</c>. An anonymous value stands for what it wrote.</summary>
[Trait("Tier", "Commit")]
public sealed class StoredMemberTests : SerializationSpec
{
    private static readonly object Released = new { Logins = 1, PinHash = "old", CardHash = "old" };
    private static readonly Account Changed = new() { Logins = 2, PinHash = "secret", CardHash = "secret" };

    private int _keys;

    public static TheoryData<string> Serializers => ["newtonsoft", "web", "snake", "raw"];

    [Theory, MemberData(nameof(Serializers))]
    public void Program_that_reads_changes_and_stores_a_document_keeps_the_member(string serializer)
    {
        Start(serializer);
        IMeshStorage storage = Sender.Mesh.Storage;
        World.Run(() => storage.StoreAsync("account", Released));
        Account account = World.Run(() => storage.GetAsync<Account>("account"))!;

        Account stored = World.Run(() => storage.StoreAsync("account", account with { Logins = 2 })).GetValue<Account>()!;

        Assert.Equal((2, "old"), (stored.Logins, stored.PinHash ?? stored.CardHash));
    }

    [Theory, MemberData(nameof(Serializers))]
    public void Current_value_is_written_wherever_its_type_occurs(string serializer)
    {
        Start(serializer);

        AssertSecrets(1, Released, Changed);
        AssertSecrets(1, JToken.FromObject(Released), Changed);
        AssertSecrets(2, new[] { Released }, new[] { Changed, Changed });
        AssertSecrets(1, new { ByName = new { ann = Released } }, new Staff(ByName: new() { ["ben"] = Changed }));
        AssertSecrets(1, new { Head = Released }, new Staff(Former: new([Changed])));
        AssertSecrets(1, new { Any = Released }, new { Any = (object)Changed });
    }

    [Theory, MemberData(nameof(Serializers))]
    public void Member_that_is_not_stored_stays_omitted(string serializer)
    {
        Start(serializer);
        object[] mixed = [Released, Changed];

        AssertSecrets(0, Changed, Changed);
        AssertSecrets(0, mixed, mixed);
        AssertSecrets(0, new Staff(Extra: Released), new Staff(Head: Changed));
        AssertSecrets(0, new Staff(ByName: new() { ["PinHash"] = Changed, ["CardHash"] = Changed }), new Staff(Head: Changed));
    }

    [Fact]
    public void Ignored_cycle_fails_only_if_it_is_stored()
    {
        Start("newtonsoft");
        Node node = new(Changed);
        AssertSecrets(1, new { Account = Released }, node);
        World.Run(() => Sender.Mesh.Storage.StoreAsync("node", new { Root = 1 }));
        World.Run(() => Sender.Mesh.Dht.PutAsync("node", new { Root = 1 }));

        Fails(MeshErrors.BadContent, () => World.Run(() => Sender.Mesh.Storage.StoreAsync("node", node)));
        Fails(MeshErrors.BadContent, () => World.Run(() => Sender.Mesh.Dht.PutAsync("node", node)));
    }

    [Fact]
    public void Change_after_the_call_is_not_stored()
    {
        Start("newtonsoft");
        World.Run(() => Sender.Mesh.Storage.StoreAsync("account", Released));
        Account account = new() { PinHash = "first" };

        Document stored = World.Run(() =>
        {
            Task<Document> storing = Sender.Mesh.Storage.StoreAsync("account", account);
            account.PinHash = "second";
            return storing;
        });

        Assert.Equal("first", stored.GetValue<Account>()!.PinHash);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Encrypted_record_keeps_the_member(bool isFrozen)
    {
        string key = NetworkKey.Create(new Random(1)).ToText();
        IPeerPigeonMesh ann = Add("ann", mesh => mesh.SetSecrets(key)).Mesh, ben = Add("ben", mesh => mesh.SetSecrets(key)).Mesh;
        Pass(5);
        DhtPutOptions options = isFrozen ? new() { Space = RecordSpace.Frozen } : new() { Owned = true, Readers = [ben.PeerId] };
        World.Run(() => ann.Dht.PutAsync("account", new { Logins = 2, PinHash = isFrozen ? "secret" : "old" }, options));
        Pass(1);

        DhtPutResult written = World.Run(() => ann.Dht.PutAsync("account", Changed, options));

        Assert.Equal("secret", World.Run(() => ben.Dht.GetAsync<Account>(written.Key))!.PinHash);
    }

    private void AssertSecrets(int expected, object before, object after)
    {
        string key = $"k{_keys++}";
        World.Run(() => Sender.Mesh.Storage.StoreAsync(key, before, Shared));
        World.Run(() => Sender.Mesh.Dht.PutAsync(key, before));
        Pass(2);

        Document document = World.Run(() => Receiver.Mesh.Storage.StoreAsync(key, after, Shared));
        World.Run(() => Receiver.Mesh.Dht.PutAsync(key, after));

        DhtValue record = World.Run(() => Sender.Mesh.Dht.GetAsync(key))!;
        Assert.Equal(expected, document.Value.ToString().AsSpan().Count("secret"));
        Assert.Equal(expected, record.Value.ToString().AsSpan().Count("secret"));
    }

    private sealed record Account
    {
        public int Logins { get; set; }

        [System.Text.Json.Serialization.JsonIgnore]
        public string? PinHash { get; set; }

        [Newtonsoft.Json.JsonIgnore]
        public string? CardHash { get; set; }
    }

    private sealed record Staff(
        Account? Head = null, Dictionary<string, Account>? ByName = null, Stack<Account>? Former = null, object? Extra = null);

    private sealed class Node(Account account)
    {
        public Account Account { get; } = account;

        [System.Text.Json.Serialization.JsonIgnore]
        public Node Root => this;
    }
}

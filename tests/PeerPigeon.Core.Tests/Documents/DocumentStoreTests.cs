using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Documents;

/// <summary>Document stores converge on the same entries, and their hash trees reveal differences.</summary>
public sealed class DocumentStoreTests
{
    private static readonly NetworkName Team = NetworkName.Parse("team");
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly PeerId[] Writers = [.. Enumerable.Range(1, 3).Select(number => PeerId.Parse($"{number:x2}{new string('0', 38)}"))];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Stores_converge_on_the_same_entries_in_any_order(int seed)
    {
        var random = new Random(seed);
        ProvenEntry[] entries = [.. Enumerable.Range(0, 2000).Select(_ => Any(random))];
        DocumentStore first = Filled(entries);
        random.Shuffle(entries);
        DocumentStore second = Filled(entries);

        Assert.Equal(first.Branches(), second.Branches());
        Assert.Equal(Content(first), Content(second));
        Assert.Equal((first.Count, first.Bytes), (second.Count, second.Bytes));
    }

    [Fact]
    public void Only_the_branch_and_leaf_of_a_differing_entry_have_different_hashes()
    {
        ProvenEntry[] entries = [.. Enumerable.Range(0, 500).Select(i => Entry($"k{i}", 1))];
        DocumentStore all = Filled(entries), most = Filled(entries[..^1]);
        int leaf = DocumentStore.LeafOf(DocumentStore.NumberOf(entries[^1].Entry.Slot)), branch = leaf / DocumentStore.Width;

        Assert.Equal([branch], Differing(all.Branches(), most.Branches()));
        Assert.Equal([leaf % DocumentStore.Width], Differing(all.LeavesOf(branch), most.LeavesOf(branch)));
        Assert.Single(all.InLeaf(leaf).Except(most.InLeaf(leaf)));

        Assert.Equal(RecordVerdict.Accept, most.Put(entries[^1], Now));
        Assert.Equal(all.Branches(), most.Branches());
        Assert.True(most.Remove(entries[^1].Entry.Slot));
        Assert.NotEqual(all.Branches(), most.Branches());
    }

    [Fact]
    public void Deletion_wins_within_its_generation_and_loses_to_a_new_generation()
    {
        DocumentStore store = Filled([Entry("a", 5)]);

        Assert.Equal(RecordVerdict.Accept, store.Put(Entry("a", 3, value: null), Now));
        Assert.Equal(RecordVerdict.Tombstoned, store.Put(Entry("a", 9), Now));
        Assert.Equal(RecordVerdict.Accept, store.Put(Entry("a", 4, life: 2), Now));
        Assert.Equal(RecordVerdict.Older, store.Put(Entry("a", 10, value: null), Now));
    }

    [Fact]
    public void Full_store_rejects_new_entries_and_accepts_updates()
    {
        var store = new DocumentStore(new(Team), new(MaxRecords: 2));
        Assert.All(["a", "b"], name => Assert.Equal(RecordVerdict.Accept, store.Put(Entry(name, 1), Now)));

        Assert.Equal(RecordVerdict.Full, store.Put(Entry("c", 1), Now));
        Assert.Equal(RecordVerdict.Accept, store.Put(Entry("a", 2), Now));
        Assert.False(store.HasRoom([Entry("a", 3).Entry, Entry("c", 3).Entry], leaving: []));
        Assert.True(store.HasRoom([Entry("a", 3).Entry, Entry("b", 3).Entry], leaving: []));

        Assert.Equal(RecordVerdict.Accept, store.Put(Entry("b", 3, value: null), Now));
        Assert.Equal(RecordVerdict.Accept, store.Put(Entry("c", 1), Now));
        Assert.Equal((3, 1), (store.Count, store.Deletions));
        Assert.Equal(RecordVerdict.Full, store.Put(Entry("b", 4, life: 2), Now));
    }

    [Fact]
    public void Write_permission_is_checked_for_every_entry()
    {
        DocumentStore store = Filled([]);
        DhtKey owned = DhtKey.Owned(Team, Writers[0], "a");
        DocumentEntry own = DocumentEntry.Create(owned, RawJson.FromString("x"), Writers[0], 1);
        DocumentEntry sum = DocumentEntry.Create(
            DhtKey.Plain(Team, "n"), RawJson.FromString("x"), Writers[0], 1, kind: DocumentKind.Counter, item: $"{Writers[0]}.1");

        Assert.Equal(RecordVerdict.NotOwner, store.Put(new(own, RecordProof.Unsigned), Now));
        Assert.Equal(RecordVerdict.NotOwner, store.Put(new(own, new(ProofLevel.Unproven, Writers[1])), Now));
        Assert.Equal(RecordVerdict.Forged, store.Put(new(own, RecordProof.Forged), Now));
        Assert.Equal(RecordVerdict.Accept, store.Put(new(own, new(ProofLevel.Verified, Writers[0])), Now));
        Assert.Equal(RecordVerdict.NotOwner, store.Put(new(sum, new(ProofLevel.Verified, Writers[1])), Now));
        Assert.Equal(RecordVerdict.TooFarAhead, store.Put(Entry("a", Now.AddMinutes(6).ToUnixTimeMilliseconds()), Now));
        Assert.Equal(
            RecordVerdict.ForeignNetwork,
            store.Put(new(DocumentEntry.Create(DhtKey.Plain(NetworkName.Global, "a"), default, Writers[0], 1), RecordProof.Unsigned), Now));
    }

    private static IEnumerable<int> Differing(IReadOnlyList<ulong> left, IReadOnlyList<ulong> right) =>
        Enumerable.Range(0, left.Count).Where(i => left[i] != right[i]);

    private static string[] Content(DocumentStore store) => [.. store.Entries.Select(held => held.Entry.Encode().ToString())];

    private static DocumentStore Filled(IEnumerable<ProvenEntry> entries)
    {
        var store = new DocumentStore(new(Team), new());
        foreach (ProvenEntry entry in entries)
            store.Put(entry, Now);
        return store;
    }

    private static ProvenEntry Any(Random random) => Entry(
        $"k{random.Next(100)}", random.Next(3, 50), random.Next(3) == 0 ? null : $"{random.Next(3)}", random.Next(1, 4), Writers[random.Next(3)]);

    private static ProvenEntry Entry(string name, long time, string? value = "v", long life = 1, PeerId? writer = null) => new(
        DocumentEntry.Create(
            DhtKey.Plain(Team, name), value is null ? default : RawJson.FromString(value), writer ?? Writers[0], time, life),
        RecordProof.Unsigned);
}

using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests.Documents;

public sealed class CacheBudgetTests
{
    private const int Capacity = 200;

    private readonly EntryTable _table = new();
    private readonly CacheBudget _budget = new(Capacity * Head("name-000", time: 1).Size);

    [Fact]
    public void Oldest_entries_are_evicted_beyond_the_limit()
    {
        EntryHead[] heads = [.. Enumerable.Range(0, Capacity + 50).Select(number => Write($"name-{number:000}", time: 1))];

        Assert.Equal(heads[50..], heads.Where(head => head.Entry is not null));
    }

    [Fact]
    public void Replaced_versions_do_not_fill_the_cache()
    {
        EntryHead stable = Write("name-000", time: 1), current = Write("name-001", time: 1);

        for (var time = 2; time < 10 * Capacity; time++)
        {
            _table.Remove(current);
            current = Write("name-001", time);
        }

        Assert.NotNull(stable.Entry);
    }

    private static EntryHead Head(string name, long time) => EntryHead.Of(new(
        DocumentEntry.Create(DhtKey.Plain(NetworkName.Global, name), RawJson.FromString("value"), VirtualActors.Peer(1), time),
        RecordProof.Unsigned));

    private EntryHead Write(string name, long time)
    {
        EntryHead head = Head(name, time);
        _table.Add(head);
        head.IsOnDisk = true;
        _budget.Add(head);
        return head;
    }
}

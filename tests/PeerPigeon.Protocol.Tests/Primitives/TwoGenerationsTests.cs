namespace PeerPigeon.Protocol.Tests;

public sealed class TwoGenerationsTests
{
    [Fact]
    public void Item_survives_one_rotation_but_not_two()
    {
        TwoGenerationSet<int> set = new(capacity: 1);
        set.Young.Add(7);
        Assert.True(set.IsYoungFull);

        set.Rotate();
        Assert.True(set.Contains(7));
        Assert.False(set.IsYoungFull);

        set.Rotate();
        Assert.False(set.Contains(7));
    }

    [Fact]
    public void Remove_takes_an_item_out_of_both_generations()
    {
        TwoGenerationSet<int> set = new(capacity: 1);
        set.Young.Add(7);
        set.Rotate();
        set.Young.Add(7);
        Assert.Equal(2, set.Count);

        set.Remove(7);
        Assert.Equal(0, set.Count);
    }

    [Fact]
    public void Dictionary_holds_at_most_twice_its_capacity()
    {
        TwoGenerationDictionary<int, int> cache = Filled(capacity: 3, keys: 12);

        Assert.Equal([6, 7, 8, 9, 10, 11], Enumerable.Range(0, 12).Where(key => cache.TryGetValue(key, out _)));
    }

    [Fact]
    public void Overwriting_a_young_key_does_not_rotate()
    {
        TwoGenerationDictionary<int, int> cache = Filled(capacity: 2, keys: 4);

        cache.Set(3, 30);

        Assert.Equal(4, cache.Count);
    }

    [Fact]
    public void Young_value_hides_the_old_one()
    {
        TwoGenerationDictionary<int, int> cache = Filled(capacity: 2, keys: 3);

        cache.Set(0, 10);

        Assert.True(cache.TryGetValue(0, out int value));
        Assert.Equal(10, value);
    }

    [Fact]
    public void Promoted_key_is_never_evicted_but_a_key_that_is_only_read_is()
    {
        TwoGenerationDictionary<int, int> cache = Filled(capacity: 2, keys: 2);

        for (int key = 2; key < 20; key++)
        {
            cache.Set(key, key);
            cache.TryGetValue(0, out _);
            Assert.True(cache.TryPromote(1, out int value));
            Assert.Equal(1, value);
        }

        Assert.False(cache.TryPromote(0, out _));
    }

    [Fact]
    public void MakeRoomFor_reports_only_rotations_that_evict_entries()
    {
        Assert.False(Filled(capacity: 2, keys: 2).MakeRoomFor(9));
        Assert.False(Filled(capacity: 2, keys: 3).MakeRoomFor(9));
        Assert.True(Filled(capacity: 2, keys: 4).MakeRoomFor(9));
    }

    private static TwoGenerationDictionary<int, int> Filled(int capacity, int keys)
    {
        TwoGenerationDictionary<int, int> cache = new(capacity);
        for (int key = 0; key < keys; key++)
            cache.Set(key, key);
        return cache;
    }
}

using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors.Tests;

public sealed class QueueTailTests
{
    // Without an expiry, it sets no timer.
    private readonly QueueTail _tail = new(new(clock: null!, () => 0), _ => Assert.Fail("nothing expires"));

    [Fact]
    public void Agrees_with_a_sorted_list_under_random_changes()
    {
        Random random = new(82);
        SortedList<(long Sequence, long Row), bool> model = [];
        for (var row = 1; row <= 6000; row++)
        {
            RowPosition added = new(random.Next(3) == 0 ? row : random.Next(1, 300), row);
            bool isStrict = model[(added.Sequence, row)] = random.Next(100) == 0;
            _tail.Add(added, DurableId.Never, isStrict, KeyOf(row));
            if (random.Next(3) == 0)
            {
                int index = random.Next(2) * random.Next(model.Count);
                _tail.Remove(At(index)!.Value);
                model.RemoveAt(index);
            }

            Assert.Equal((model.Count, At(0), At(model.Count - 1)), (_tail.Count, _tail.First, _tail.Last));
            Assert.Equal(At(model.IndexOfValue(true)), _tail.FirstStrict);
            int probe = random.Next(model.Count);
            if (At(probe) is not { } position)
                continue;
            Assert.Equal(At(probe - 1), _tail.Before(position));
            Assert.Contains(position, _tail.WithKey(KeyOf(position.Row)));
            Assert.Contains(position, _tail.WithSequence(position.Sequence));
        }

        Assert.Equal(model.Keys, _tail.After(default).Select(position => (position.Sequence, position.Row)));

        RowPosition? At(int index) => index >= 0 && index < model.Count ? new(model.Keys[index].Sequence, model.Keys[index].Row) : null;
    }

    private static UInt128 KeyOf(long row) => (ulong)row * 0x9E3779B97F4A7C15;
}

using PeerPigeon.Actors.Routing;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class SequenceGapsTests
{
    private static readonly MonotonicTime Start = MonotonicTime.Start;

    [Fact]
    public void Exactly_the_missing_sequence_numbers_are_counted_in_any_arrival_order()
    {
        var random = new Random(48);
        for (var round = 0; round < 200; round++)
        {
            var gaps = new SequenceGaps();
            int[] arrived = [.. Enumerable.Range(100, 200).Where(_ => random.Next(4) > 0)];
            random.Shuffle(arrived);
            foreach (int number in arrived)
                gaps.Add(number, Start);
            gaps.Expect(100, 299, Start);

            Assert.Equal(200 - arrived.Length, gaps.GiveUp(Start));
            Assert.True(gaps.IsComplete);
        }
    }

    [Fact]
    public void A_false_report_does_not_hide_later_gaps()
    {
        var gaps = new SequenceGaps();
        gaps.Add(1, Start);
        gaps.Expect(1_000_000, 1_000_000, Start);
        gaps.GiveUp(Start);

        gaps.Add(2, Start);
        gaps.Add(5, Start);

        Assert.Equal(2, gaps.GiveUp(Start));
    }
}

using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class PublicationJournalTests
{
    [Fact]
    public void Totals_stay_exact_and_times_close_over_a_year()
    {
        PublicationJournal journal = new(id: 1);
        Random random = new(63);
        List<MonotonicTime> times = [];
        MonotonicTime end = MonotonicTime.Start + TimeSpan.FromDays(365);
        for (MonotonicTime now = MonotonicTime.Start; now < end; now += TimeSpan.FromMinutes(10 * random.NextDouble()))
        {
            journal.Add($"sales.{random.Next(3)}", now);
            times.Add(now);
        }

        Assert.Equal((times.Count, 0), (journal.Count("sales.*"), journal.Count("sales")));
        Assert.Equal(20, journal.CountSince(">", times[^20]));
        Assert.All([1000, 30_000, 90_000], count => Assert.InRange(journal.CountSince(">", times[^count]), count * 0.98, count * 1.02));
    }

    [Fact]
    public void Topics_with_ids_merge_into_patterns_and_a_busy_topic_stays_apart()
    {
        const int Jobs = 3 * PublicationJournal.MaxTopics;
        PublicationJournal journal = new(id: 1);
        for (var job = 0; job < Jobs; job++)
        {
            foreach (string topic in (string[])[$"job.{job}.started", $"job.{job}.done", "prices"])
                journal.Add(topic, MonotonicTime.Start + TimeSpan.FromSeconds(job));
        }

        Assert.InRange(journal.TopicCount, 1, PublicationJournal.MaxTopics);
        Assert.Equal((Jobs, 2 * Jobs, Jobs), (journal.Count("job.*.done"), journal.Count("job.>"), journal.Count("prices")));
        Assert.Equal(2, journal.Count($"job.{Jobs - 1}.*"));
    }
}

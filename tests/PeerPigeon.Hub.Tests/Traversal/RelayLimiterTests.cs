using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>Senders that obey the limiter's waits, in virtual time.</summary>
public sealed class RelayLimiterTests
{
    private const int MiB = 1 << 20, Frame = 16 * 1024, Seconds = 60;

    private static readonly MonotonicTime Start = MonotonicTime.Start;

    private readonly RelayLimiter _limiter =
        new(new(Rate: 12 * MiB, RatePerAddress: 3 * MiB, Connections: 100, ConnectionsPerAddress: 50, GlobalShare: 0.1), limitsOwnMachine: false);

    [Theory]
    [InlineData(1, 1, false, 3)]
    [InlineData(1, 50, false, 3)]
    [InlineData(10, 2, false, 12)]
    [InlineData(1, 10, true, 0.3)]
    [InlineData(10, 1, true, 1.2)]
    public void Flood_is_throttled_to_the_lowest_applicable_limit(int addresses, int connectionsEach, bool isGlobal, double mibPerSecond)
    {
        Sender[] flood = Flood(addresses, connectionsEach, isGlobal);

        Run(flood);

        Assert.InRange(flood.Sum(sender => sender.Forwarded) / (double)MiB / Seconds, 0.95 * mibPerSecond, 1.1 * mibPerSecond);
    }

    [Fact]
    public void A_transfer_keeps_its_full_rate_beside_a_flood_of_another_address()
    {
        Sender transfer = Connect("203.0.113.1");

        Run([transfer, .. Flood(addresses: 1, connectionsEach: 50, isGlobal: false)]);

        Assert.InRange(transfer.Forwarded / (double)MiB / Seconds, 2.95, 3.1);
    }

    [Theory]
    [InlineData("203.0.113.1", false)]
    [InlineData("203.0.113.1", true)]
    [InlineData("192.0.2.0", false)]
    public void A_chat_never_waits_while_floods_exhaust_every_limit(string address, bool isGlobal)
    {
        Sender chat = Connect(address, isGlobal, bytes: 500, pause: TimeSpan.FromMilliseconds(100));

        Run([chat, .. Flood(addresses: 8, connectionsEach: 5, isGlobal: false), .. Flood(addresses: 8, connectionsEach: 1, isGlobal: true)]);

        Assert.Equal(TimeSpan.Zero, chat.LongestWait);
    }

    [Fact]
    public void Connections_are_limited_per_address_in_global_and_in_total()
    {
        Sender[] first = Flood(addresses: 1, connectionsEach: 50, isGlobal: false);
        Assert.Null(_limiter.TryAcquire("192.0.2.0", out string refusal));
        Assert.Contains("relay.connections-per-address", refusal, StringComparison.Ordinal);
        Assert.Equal(10, first.Count(sender => _limiter.TryEnterGlobal(sender.Lease)));

        // All clients may arrive on loopback through a proxy, so only the total limit applies to it.
        Assert.All(Enumerable.Range(0, 50), _ => Assert.NotNull(_limiter.TryAcquire("127.0.0.1", out string _)));
        Assert.Null(_limiter.TryAcquire("203.0.113.1", out refusal));
        Assert.Contains("(relay.connections)", refusal, StringComparison.Ordinal);

        _limiter.Release(first[0].Lease);
        Assert.True(_limiter.TryEnterGlobal(Connect("192.0.2.0").Lease));
    }

    [Fact]
    public void Reconnecting_does_not_clear_a_debt_and_an_idle_address_is_forgotten()
    {
        Sender first = Connect("192.0.2.0");
        _limiter.ChargeAddress(first.Lease, 9 * MiB, Start);
        _limiter.Release(first.Lease);
        Assert.True(_limiter.Sweep(Start));

        Sender second = Connect("192.0.2.0");
        Assert.True(_limiter.ChargeAddress(second.Lease, Frame, Start) > TimeSpan.FromSeconds(2));
        _limiter.Release(second.Lease);
        Assert.False(_limiter.Sweep(Start + TimeSpan.FromSeconds(10)));
    }

    private Sender[] Flood(int addresses, int connectionsEach, bool isGlobal) =>
        [.. Enumerable.Range(0, addresses * connectionsEach).Select(i => Connect($"192.0.2.{i % addresses}", isGlobal))];

    private Sender Connect(string address, bool isGlobal = false, int bytes = Frame, TimeSpan? pause = null)
    {
        RelayLimiter.Lease lease = _limiter.TryAcquire(address, out string refusal) ?? throw new InvalidOperationException(refusal);
        Assert.True(!isGlobal || _limiter.TryEnterGlobal(lease));
        return new(lease, bytes, pause ?? TimeSpan.FromMicroseconds(100));
    }

    private void Run(Sender[] senders)
    {
        PriorityQueue<(Sender Sender, bool IsCharged), MonotonicTime> due = new(senders.Select(sender => ((sender, false), Start)));
        while (due.TryDequeue(out (Sender Sender, bool IsCharged) next, out MonotonicTime now) && now < Start + TimeSpan.FromSeconds(Seconds))
        {
            Sender sender = next.Sender;
            TimeSpan wait = next.IsCharged
                ? _limiter.ChargeShared(sender.Lease, sender.Bytes, now)
                : _limiter.ChargeAddress(sender.Lease, sender.Bytes, now);
            sender.LongestWait = wait > sender.LongestWait ? wait : sender.LongestWait;
            sender.Forwarded += next.IsCharged ? sender.Bytes : 0;
            due.Enqueue((sender, !next.IsCharged), now + wait + (next.IsCharged ? sender.Pause : TimeSpan.Zero));
        }
    }

    private sealed record Sender(RelayLimiter.Lease Lease, int Bytes, TimeSpan Pause)
    {
        public long Forwarded { get; set; }

        public TimeSpan LongestWait { get; set; }
    }
}

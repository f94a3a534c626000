namespace PeerPigeon.WebRtc.Tests;

/// <summary>Runs for each pair of providers. <see cref="DtlsProvider.Auto"/> is OpenSSL on machines that have it.</summary>
public abstract class DtlsRecordTests(DtlsProvider client, DtlsProvider server)
{
    [Fact]
    public void Garbage_truncated_and_changed_datagrams_are_dropped()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        byte[] good = DtlsPair.Seal(pair.Client, [1, 2, 3]);
        var chance = new Random(7);
        for (int i = 0; i < Fuzz.Rounds(2_000); i++)
        {
            byte[] bad = new byte[chance.Next(0, 1_500)];
            chance.NextBytes(bad);
            if (i % 2 == 0 && bad.Length > 3)
                (bad[0], bad[1], bad[2]) = ((byte)(20 + (i % 8 / 2)), 0xFE, 0xFD);
            pair.Deliver(pair.Server, bad);
        }

        for (int length = 0; length < good.Length; length++)
            pair.Deliver(pair.Server, good.AsSpan(0, length));
        for (int at = 0; at < good.Length; at++)
        {
            byte[] changed = [.. good];
            changed[at] ^= 0x10;
            pair.Deliver(pair.Server, changed);
        }

        pair.Deliver(pair.Server, good);
        Assert.Null(pair.Server.Failure);
        Assert.Equal([1, 2, 3], Assert.Single(pair.AtServer));
    }

    [Fact]
    public void A_replayed_datagram_is_dropped()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        byte[] first = DtlsPair.Seal(pair.Client, [1]), second = DtlsPair.Seal(pair.Client, [2]);

        foreach (byte[] datagram in new[] { second, first, first, second })
            pair.Deliver(pair.Server, datagram);

        Assert.Equal([[2], [1]], pair.AtServer);
    }

    [Fact]
    public void A_record_is_accepted_once_within_the_replay_window_and_never_behind_it()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        byte[][] sent = [.. Enumerable.Range(0, 200).Select(i => DtlsPair.Seal(pair.Client, [(byte)i]))];

        foreach (int i in (int[])[1, 199, 1, 0, 135, 136, 136, 198, 199])
            pair.Deliver(pair.Server, sent[i]);

        Assert.Equal([[1], [199], [136], [198]], pair.AtServer);
    }

    [Fact]
    public void A_record_that_is_reflected_to_its_sender_is_dropped()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();

        pair.Deliver(pair.Client, DtlsPair.Seal(pair.Client, [1]));

        Assert.Equal((0, RecordState.Established), (pair.AtClient.Count, pair.Client.State));
    }

    [Fact]
    public void Several_records_in_one_datagram_arrive_in_order()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();

        pair.Deliver(pair.Server, [.. DtlsPair.Seal(pair.Client, [1]), .. DtlsPair.Seal(pair.Client, [2, 2]), .. DtlsPair.Seal(pair.Client, [3])]);

        Assert.Equal([[1], [2, 2], [3]], pair.AtServer);
    }

    [Theory, InlineData(1), InlineData(1_188), InlineData(9_000), InlineData(16_384)]
    public void Packets_of_any_size_keep_within_the_overhead(int size)
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        byte[] packet = new byte[size];
        new Random(size).NextBytes(packet);

        byte[] datagram = DtlsPair.Seal(pair.Client, packet);
        pair.Deliver(pair.Server, datagram);

        Assert.InRange(datagram.Length - size, 1, pair.Client.Overhead);
        Assert.Equal(packet, Assert.Single(pair.AtServer));
    }

    [Fact]
    public void Seal_before_the_handshake_completes_throws_a_descriptive_error()
    {
        using DtlsPair pair = new DtlsPair(client, server).Start();
        Assert.Contains(
            "Handshaking", Assert.Throws<InvalidOperationException>(() => DtlsPair.Seal(pair.Client, [1])).Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(16_385), InlineData(100_000)]
    public void Packets_too_large_for_a_record_are_refused(int size)
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        Assert.Contains(
            "16384", Assert.Throws<ArgumentException>(() => DtlsPair.Seal(pair.Client, new byte[size])).Message, StringComparison.Ordinal);
        Assert.Equal(RecordState.Established, pair.Client.State);
    }

    [Fact]
    public void A_buffer_without_room_for_the_overhead_is_refused()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        Assert.Throws<ArgumentException>(() => pair.Client.Seal(new byte[100], new byte[136]));
        Assert.Equal(RecordState.Established, pair.Client.State);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Close_is_noticed_by_the_other_side_at_once(bool byClient)
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        (DtlsRecordLayer closes, DtlsRecordLayer hears) = byClient ? (pair.Client, pair.Server) : (pair.Server, pair.Client);

        closes.Close();
        Assert.Equal(RecordState.Closed, closes.State);
        pair.Settle();

        Assert.Equal((RecordState.Closed, (string?)null), (hears.State, hears.Failure));
    }

    [Fact]
    public void Datagrams_before_Start_are_ignored()
    {
        using DtlsPair early = new(client, server), pair = new DtlsPair(client, server).Start();
        byte[] hello = new byte[2_048];
        int length = pair.Client.Poll(hello);

        early.Deliver(early.Server, hello.AsSpan(0, length));
        early.Connect();

        Assert.Equal(RecordState.Established, early.Server.State);
    }

    [Fact]
    public void Input_after_an_undelivered_close_is_harmless()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        byte[] late = DtlsPair.Seal(pair.Server, [1]);
        pair.Client.Close();

        pair.Deliver(pair.Client, late);
        pair.Client.Close();
        pair.Client.OnDeadline(long.MaxValue);

        Assert.Empty(pair.AtClient);
        Assert.Throws<InvalidOperationException>(() => DtlsPair.Seal(pair.Client, [1]));
    }

    [Fact]
    public void Sealing_and_opening_allocate_nothing()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        byte[] packet = new byte[1_188], datagram = new byte[1_300];
        var sink = new NoSink();
        Exchange(pair, packet, datagram, sink, 100);

        long before = GC.GetAllocatedBytesForCurrentThread();
        Exchange(pair, packet, datagram, sink, 1_000);

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
        Assert.Equal(1_100 * 1_188L, sink.Bytes);
    }

    private static void Exchange(DtlsPair pair, byte[] packet, byte[] datagram, NoSink sink, int count)
    {
        for (int i = 0; i < count; i++)
            pair.Server.Receive(1, datagram.AsSpan(0, pair.Client.Seal(packet, datagram)), sink);
    }

    public sealed class Default() : DtlsRecordTests(DtlsProvider.Auto, DtlsProvider.Auto);

    public sealed class Managed() : DtlsRecordTests(DtlsProvider.Managed, DtlsProvider.Managed);

    [Trait("Tier", "Commit")]
    public sealed class ManagedClient() : DtlsRecordTests(DtlsProvider.Managed, DtlsProvider.Auto);

    [Trait("Tier", "Commit")]
    public sealed class ManagedServer() : DtlsRecordTests(DtlsProvider.Auto, DtlsProvider.Managed);

    private sealed class NoSink : IRecordSink
    {
        public long Bytes { get; private set; }

        public void OnPacket(ReadOnlySpan<byte> packet) => Bytes += packet.Length;
    }
}

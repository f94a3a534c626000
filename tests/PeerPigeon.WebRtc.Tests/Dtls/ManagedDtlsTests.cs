using System.Net;

namespace PeerPigeon.WebRtc.Tests;

[Trait("Tier", "Commit")]
public sealed class ManagedDtlsTests
{
    private readonly byte[] _buffer = new byte[2_048];

    [Fact]
    public void Only_a_handshake_in_progress_holds_a_thread()
    {
        using DtlsPair pair = NewPair().Start();
        Assert.Equal((1, 0), Running(pair));

        pair.Deliver(pair.Server, _buffer.AsSpan(0, pair.Client.Poll(_buffer)));
        Assert.Equal((1, 1), Running(pair));

        pair.Settle();
        Assert.Equal((RecordState.Established, RecordState.Established), (pair.Client.State, pair.Server.State));
        Assert.Equal((0, 0), Running(pair));
    }

    [Fact]
    public void Disposing_during_a_handshake_ends_its_thread_and_later_input_is_ignored()
    {
        DtlsPair pair = NewPair().Start();
        int length = pair.Client.Poll(_buffer);
        pair.Deliver(pair.Server, _buffer.AsSpan(0, length));

        pair.Dispose();
        pair.Dispose();
        pair.Deliver(pair.Server, _buffer.AsSpan(0, length));
        pair.Client.OnDeadline(long.MaxValue);

        Assert.Equal((0, 0), Running(pair));
        Assert.Equal((0, 0), (pair.Client.Poll(_buffer), pair.Server.Poll(_buffer)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Handshakes_beyond_the_limit_wait_for_a_free_slot(bool atClient)
    {
        using DtlsPair pair = NewPair(), other = NewPair().Start();
        byte[] hello = _buffer[..other.Client.Poll(_buffer)];
        var context = (ManagedDtlsContext)(atClient ? pair.ClientContext : pair.ServerContext);
        List<DtlsRecordLayer> stalled = [];
        for (int i = 0; i < ManagedDtlsContext.MaxHandshakesPerRole; i++)
        {
            stalled.Add(context.NewRecordLayer(context.Fingerprint));
            stalled[^1].Start(0, atClient);
            if (!atClient)
                stalled[^1].Receive(0, hello, other.AtServer);
        }

        pair.Start().Settle();
        Assert.Equal((ManagedDtlsContext.MaxHandshakesPerRole, RecordState.Handshaking), (context.RunningHandshakes, pair.Client.State));

        stalled.ForEach(layer => layer.Dispose());
        pair.Finish();
        Assert.Equal((RecordState.Established, RecordState.Established), (pair.Client.State, pair.Server.State));
    }

    [Fact]
    public void A_packet_that_overtakes_the_last_flight_is_delivered_after_it()
    {
        using DtlsPair pair = NewPair();
        byte[] lastFlight = [];
        pair.Drops = (from, datagram) => from.State == RecordState.Established && (lastFlight = datagram).Length > 0;
        pair.Start().Settle();

        pair.Deliver(pair.Client, DtlsPair.Seal(pair.Server, [7]));
        Assert.Empty(pair.AtClient);
        pair.Deliver(pair.Client, lastFlight);

        Assert.Equal([7], Assert.Single(pair.AtClient));
    }

    [Fact]
    public void The_client_offers_no_signature_with_sha1()
    {
        using DtlsPair pair = NewPair().Start();
        ReadOnlySpan<byte> hello = _buffer.AsSpan(0, pair.Client.Poll(_buffer));

        // After the headers and the random number: extension 13, two lengths, and pairs of hash and signature (RFC 5246 §7.4.1.4.1).
        hello = hello[59..];
        ReadOnlySpan<byte> extension = hello[hello.IndexOf((ReadOnlySpan<byte>)[0, 13, 0])..];
        byte[][] offered = [.. extension.Slice(6, extension[5]).ToArray().Chunk(2)];

        Assert.Contains([4, 3], offered);
        Assert.All(offered, algorithm => Assert.True(algorithm[0] >= 4 && algorithm[1] != 2, Convert.ToHexString(algorithm)));
    }

    [Fact]
    public void No_nonce_of_the_handshake_is_used_again_for_data()
    {
        using DtlsPair pair = new(DtlsProvider.Managed, DtlsProvider.Managed) { SplitsDatagrams = true };
        List<byte[]> encrypted = [];
        pair.Drops = (from, record) =>
        {
            if (from != pair.Client || DtlsRecords.EpochOf(record) == 0)
                return false;
            encrypted.Add(record);
            return encrypted.Count < 3;
        };
        pair.Connect();
        encrypted.AddRange(Enumerable.Range(0, 3).Select(_ => DtlsPair.Seal(pair.Client, [1])));

        Assert.True(encrypted.Count >= 6);
        Assert.Distinct(encrypted.Select(record => Convert.ToHexString(record, DtlsRecords.HeaderBytes, 8)), StringComparer.Ordinal);
    }

    [Fact]
    public void An_altered_handshake_never_throws_and_leaves_no_thread()
    {
        for (int seed = 0; seed < Fuzz.Rounds(60); seed++)
        {
            var random = new Random(seed);
            int sent = 0, victim = random.Next(4);
            using DtlsPair pair = NewPair();
            pair.Drops = (_, datagram) =>
            {
                if (sent++ == victim)
                    datagram[random.Next(DtlsRecords.HeaderBytes, datagram.Length)] ^= (byte)random.Next(1, 256);
                return false;
            };

            pair.Start().Settle();

            DtlsRecordLayer[] sides = [pair.Client, pair.Server];
            Assert.All(sides.Where(side => side.State == RecordState.Closed), side => Assert.NotNull(side.Failure));
            pair.Dispose();
            Assert.Equal((0, 0), Running(pair));
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_endpoint_exchanges_data_with_the_default_provider_under_packet_loss(bool managedOffers)
    {
        var options = new RtcOptions { Bind = IPAddress.Loopback, SilenceTimeout = Side.WaitLimit };
        await using var managed = new RtcEndpoint(options with { Dtls = DtlsProvider.Managed, WrapSocket = LossyDatagramSocket.FivePercent });
        await using var other = new RtcEndpoint(options);
        (Side a, Side b) = managedOffers ? (new Side(managed), new Side(other)) : (new(other), new(managed));
        (DataChannel atA, DataChannel atB) = await Side.ConnectAsync(a, b);
        byte[] message = new byte[200_000];
        new Random(1).NextBytes(message);

        await atA.SendAsync(message, isBinary: true);
        await atB.SendAsync((await b.MessageAsync()).Bytes, isBinary: true);

        Assert.Equal(message, (await a.MessageAsync()).Bytes);
        Assert.Equal(DtlsProvider.Managed, managed.Dtls);
    }

    private static DtlsPair NewPair() => new(DtlsProvider.Managed, DtlsProvider.Managed);

    private static (int Client, int Server) Running(DtlsPair pair) =>
        (((ManagedDtlsContext)pair.ClientContext).RunningHandshakes, ((ManagedDtlsContext)pair.ServerContext).RunningHandshakes);
}

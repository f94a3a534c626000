namespace PeerPigeon.WebRtc.Tests;

/// <summary>Runs for each pair of providers. <see cref="DtlsProvider.Auto"/> is OpenSSL on machines that have it.</summary>
public abstract class DtlsHandshakeTests(DtlsProvider client, DtlsProvider server)
{
    [Fact]
    public void Both_roles_establish_and_carry_packets_both_ways()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();
        Assert.Equal((RecordState.Established, RecordState.Established), (pair.Client.State, pair.Server.State));
        byte[] there = [1, 2, 3], back = new byte[1_188];

        pair.Deliver(pair.Server, DtlsPair.Seal(pair.Client, there));
        pair.Deliver(pair.Client, DtlsPair.Seal(pair.Server, back));

        Assert.Equal(there, Assert.Single(pair.AtServer));
        Assert.Equal(back, Assert.Single(pair.AtClient));
    }

    [Fact]
    public void Both_sides_report_the_remote_fingerprint_and_the_cipher()
    {
        using DtlsPair pair = new DtlsPair(client, server).Connect();

        Assert.Equal(pair.ServerContext.Fingerprint, pair.Client.RemoteFingerprint);
        Assert.Equal(pair.ClientContext.Fingerprint, pair.Server.RemoteFingerprint);
        Assert.Equal("ECDHE-ECDSA-AES128-GCM-SHA256", pair.Client.Cipher);
        Assert.Equal(Deadline.None, pair.Client.Deadline);
    }

    [Theory]
    [InlineData(0, 0, 50)]
    [InlineData(0, 100, 0)]
    [InlineData(20, 0, 0)]
    [InlineData(30, 20, 30)]
    public void Lossy_network_only_delays_the_handshake(int loss, int doubled, int swap)
    {
        for (int seed = 1; seed <= 8; seed++)
        {
            using var pair = new DtlsPair(client, server) { Faults = (loss, doubled, swap), Chance = new(seed) };
            pair.Connect();

            Assert.True(
                (pair.Client.State, pair.Server.State) == (RecordState.Established, RecordState.Established),
                $"wire seed {seed}: client {pair.Client.State} {pair.Client.Failure}, server {pair.Server.State} {pair.Server.Failure}");
        }
    }

    [Fact]
    public void A_lost_first_flight_is_sent_again_at_the_deadline()
    {
        using DtlsPair pair = new DtlsPair(client, server) { Faults = (100, 0, 0) }.Start();
        pair.Settle();
        Assert.NotEqual(Deadline.None, pair.Client.Deadline);
        pair.Faults = default;

        long now = pair.Client.Deadline;
        byte[] flight = new byte[2_048];
        Assert.Equal(0, pair.Client.Poll(flight));
        int length;
        using var guard = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while ((length = pair.Client.Poll(flight)) == 0)
        {
            guard.Token.ThrowIfCancellationRequested();
            pair.Client.OnDeadline(now = Math.Max(now, pair.Client.Deadline));
        }

        Assert.Equal(22, flight[0]);
        Assert.InRange(length, 100, DtlsRecordLayer.Mtu);
        Assert.True(pair.Client.Deadline > now, "the next attempt is due later");
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Certificate_that_does_not_match_the_fingerprint_is_refused_on_both_sides(bool byClient)
    {
        using var pair = new DtlsPair(client, server);
        DtlsFingerprint own = byClient ? pair.ClientContext.Fingerprint : pair.ServerContext.Fingerprint;
        DtlsFingerprint shown = byClient ? pair.ServerContext.Fingerprint : pair.ClientContext.Fingerprint;
        (DtlsRecordLayer suspicious, DtlsRecordLayer refused) = (pair.Expect(own, atClient: byClient), byClient ? pair.Server : pair.Client);
        pair.Connect();
        pair.Settle();

        Assert.Equal((RecordState.Closed, RecordState.Closed), (suspicious.State, refused.State));
        Assert.Contains(shown.ToString(), suspicious.Failure, StringComparison.Ordinal);
        Assert.Contains(own.ToString(), suspicious.Failure, StringComparison.Ordinal);
        Assert.Contains("bad certificate", refused.Failure, StringComparison.Ordinal);
    }

    [Theory, InlineData("sha-256"), InlineData("sha-384"), InlineData("SHA-512")]
    public void Fingerprints_with_longer_hashes_are_accepted(string algorithm)
    {
        using var pair = new DtlsPair(client, server);
        string hex = string.Join(':', Enumerable.Repeat("ab", algorithm[^3..] switch { "256" => 32, "384" => 48, _ => 64 }));

        Assert.True(DtlsFingerprint.TryParse($"{algorithm} {hex}", out DtlsFingerprint? promised));
        pair.Expect(promised, atClient: true);
        pair.Connect();

        Assert.Contains($"{algorithm.ToLowerInvariant()} {hex.ToUpperInvariant()}", pair.Client.Failure, StringComparison.Ordinal);
        Assert.Equal(promised.Algorithm, pair.Client.RemoteFingerprint!.Algorithm);
    }

    [Fact]
    public void Both_hellos_carry_the_srtp_extension_that_other_stacks_require()
    {
        using var pair = new DtlsPair(client, server);
        List<byte[]> datagrams = [];
        pair.Drops = (_, datagram) =>
        {
            datagrams.Add(datagram);
            return false;
        };
        pair.Connect();

        // Extension 14 with its length, the profiles with theirs, and an empty key identifier (RFC 5764 §4.1.1).
        Assert.Contains("000E000700040007000100", Convert.ToHexString(datagrams[0]), StringComparison.Ordinal);
        Assert.Contains("000E00050002000700", Convert.ToHexString(datagrams[1]), StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_last_flight_is_retransmitted_although_the_server_is_established()
    {
        using var pair = new DtlsPair(client, server);
        int lost = 0;
        pair.Drops = (from, _) => from == pair.Server && from.State == RecordState.Established && lost++ < 2;
        pair.Connect();

        Assert.True(lost > 2);
        pair.Deliver(pair.Client, DtlsPair.Seal(pair.Server, [1]));
        pair.Deliver(pair.Server, DtlsPair.Seal(pair.Client, [2]));
        Assert.Equal([[1], [2]], [.. pair.AtClient, .. pair.AtServer]);
    }

    [Fact]
    public void The_loss_of_any_one_record_only_delays_the_handshake()
    {
        // A handshake has 13 records.
        for (int victim = 0; victim < 13; victim++)
        {
            int sent = 0;
            using var pair = new DtlsPair(client, server) { SplitsDatagrams = true, Drops = (_, _) => sent++ == victim };
            pair.Connect();

            Assert.True(sent > victim);
            Assert.True(
                (pair.Client.State, pair.Server.State) == (RecordState.Established, RecordState.Established),
                $"record {victim} lost: client {pair.Client.State} {pair.Client.Failure}, server {pair.Server.State} {pair.Server.Failure}");
        }
    }

    public sealed class Default() : DtlsHandshakeTests(DtlsProvider.Auto, DtlsProvider.Auto);

    [Trait("Tier", "Commit")]
    public sealed class Managed() : DtlsHandshakeTests(DtlsProvider.Managed, DtlsProvider.Managed);

    [Trait("Tier", "Commit")]
    public sealed class ManagedClient() : DtlsHandshakeTests(DtlsProvider.Managed, DtlsProvider.Auto);

    [Trait("Tier", "Commit")]
    public sealed class ManagedServer() : DtlsHandshakeTests(DtlsProvider.Auto, DtlsProvider.Managed);
}

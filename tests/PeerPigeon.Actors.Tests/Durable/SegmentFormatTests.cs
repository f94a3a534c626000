using System.Buffers;
using System.Security.Cryptography;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class SegmentFormatTests
{
    private static readonly PeerId Sender = PeerId.Parse(new string('a', 40)), Addressee = PeerId.Parse(new string('b', 40));

    private readonly Random _random = new(1);

    [Fact]
    public void Segment_has_the_documented_bytes()
    {
        byte[] segment = Assert.Single(Pack([new QueuePacket.Answer(7, 0, OfferAnswer.Stored), new QueuePacket.Answer(7, 1, OfferAnswer.Stored)]));

        Assert.Equal("0D" + "0500050207000100" + "050203010100", Convert.ToHexString(segment));
    }

    [Fact]
    public void Segment_of_one_is_the_packet_itself()
    {
        QueuePacket offer = OfferOf(1);

        Assert.Equal(offer.Encode().ToArray(), Assert.Single(Pack([offer])));
    }

    [Fact]
    public void Packets_keep_their_bytes_and_order_in_bounded_segments_and_damage_never_throws()
    {
        QueuePacket[] packets = [.. Enumerable.Range(1, 300).Select(n => n < 150 ? OfferOf(n) : (QueuePacket)new QueuePacket.Confirmed(KeyOf(n).Id))];

        List<byte[]> segments = Pack(packets);

        Assert.Equal(packets.Select(Show), segments.SelectMany(segment => PacketSegment.Read(segment)).Select(Show));
        Assert.All(segments, segment => Assert.InRange(segment.Length, 1, DeltaEncoding.MaxBytes));
        for (var i = 0; i < 2000; i++)
        {
            byte[] sound = segments[i % segments.Count];
            byte[] damaged = sound[..(1 + _random.Next(sound.Length))];
            damaged[_random.Next(damaged.Length)] = (byte)_random.Next(256);
            Assert.InRange(PacketSegment.Read(damaged).Count, 1, DeltaEncoding.MaxEntries + 1);
        }

        static string Show(QueuePacket? packet) => Convert.ToHexString(packet!.Encode().Span);
    }

    [Fact]
    public void Keys_of_a_shared_salt_are_those_of_standard_hkdf()
    {
        ItemKeys keys = new(NetworkName.Parse("shop"), () => _random);
        byte[] secret = [1, 2, 3];
        for (var number = 1; number <= 3; number++)
        {
            ItemKey key = KeyOf(number);
            byte[] salt = keys.NextSalt(secret, key.Id);
            var info = new ArrayBufferWriter<byte>();
            info.Write("peerpigeon-queue/1\nshop\n"u8);
            key.Write(info);

            var derived = new byte[OneTimeGcm.KeyBytes];
            keys.Derive(secret, salt, key, derived);
            Assert.Equal(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, 32, salt, info.WrittenSpan.ToArray()), derived);
        }
    }

    [Fact]
    public void Salt_is_shared_but_never_meets_an_id_twice()
    {
        ItemKeys keys = new(NetworkName.Parse("shop"), () => _random);
        byte[] secret = [1];

        (DurableId Id, string Salt)[] used =
            [.. Enumerable.Range(0, 500).Select(_ => KeyOf(_random.Next(5)).Id).Select(id => (id, Convert.ToHexString(keys.NextSalt(secret, id))))];

        Assert.Distinct(used);
        Assert.True(used.DistinctBy(one => one.Salt).Count() < used.Length);
    }

    [Fact]
    public void Outcome_runs_match_an_array_and_merge_again()
    {
        OutcomeRuns runs = new();
        var model = new QueueState[OutcomeRuns.Length];
        for (var i = 0; i < 2000; i++)
        {
            int index = (OutcomeRuns.Length + _random.Next(-40, 40)) % OutcomeRuns.Length;
            model[index] = (QueueState)_random.Next(3);
            runs[index] = model[index];
        }

        OutcomeRuns reloaded = OutcomeRuns.Read(runs.Encode().ToArray());
        Assert.Equal(model, model.Select((_, index) => reloaded[index]));

        for (var index = 0; index < OutcomeRuns.Length; index++)
            runs[index] = QueueState.Handled;
        Assert.Equal("818002", Convert.ToHexString(runs.Encode()));
    }

    private static ItemKey KeyOf(int number) => new(Sender, Addressee, new DurableId(1000 + number, new Dot(99, number), 5000));

    private static List<byte[]> Pack(QueuePacket[] packets)
    {
        List<byte[]> segments = [];
        PacketSegment segment = new();
        foreach (QueuePacket packet in packets)
        {
            while (!segment.TryAdd(packet.Encode().Span))
                segments.Add(segment.Take());
        }

        segments.Add(segment.Take());
        return segments;
    }

    private QueuePacket.Offer OfferOf(int number)
    {
        var body = new byte[_random.Next(600)];
        _random.NextBytes(body.AsSpan(body.Length / 2));
        return new QueuePacket.Offer(1, number, KeyOf(number), TimeSpan.FromHours(1), body.Length, body);
    }
}

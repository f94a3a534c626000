using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>
/// For any frame near the hub's limits: it has a defined outcome and adds to one counter, the session continues, its network gets only frames that
/// peers can read, and other networks get nothing.
/// </summary>
public sealed class OddFrameTests
{
    private const int FramesPerSession = 20;

    private static readonly SignalKind[] Silent = [
        SignalKind.Announce, SignalKind.Goodbye, SignalKind.Cleanup, SignalKind.CleanupAll, SignalKind.Proof];

    [Theory]
    [InlineData(1, 3_000, "message-bytes = 4KiB, pending-bytes = 4KiB, announce-bytes = 2048, json-depth = 8, networks = 4")]
    [InlineData(
        2, 3_000, "message-bytes = 4KiB, pending-bytes = 4KiB, announce-bytes = 4096, json-depth = 2, networks = 3, networks-per-session = 2")]
    [InlineData(3, 3_000, "message-bytes = 1KiB, pending-bytes = 1KiB, announce-bytes = 64, json-depth = 64, inbound-messages = 1")]
    [InlineData(4, 300, "message-bytes = 1100000, announce-bytes = 1100000, inbound-messages = 2147483647")]
    public void Each_unusual_frame_has_the_expected_outcome_and_does_not_affect_other_clients(int seed, int frames, string limits)
    {
        using VirtualHub hub = new(
            $"introductions.top-up = 0, limits {{ messages-per-second = 1000000, message-burst = 1000000, {limits} }}", (ulong)seed);
        VirtualClient friend = hub.Join(HubClient.Name(2), "den");
        VirtualClient[] strangers = [hub.Join(HubClient.Name(3), "garden"), hub.Join(HubClient.Name(4), "garden")];
        int[] received = [.. strangers.Select(stranger => stranger.Frames.Count)];
        OddFrames odd = new(new Random(seed), HubClient.Name(0xabc), friend.Id, hub.Gate.Settings.Limits);
        VirtualClient client = hub.Join(HubClient.Name(0xabc), "den");
        for (var i = 0; i < frames; i++)
        {
            string frame = odd.Next();
            try
            {
                Check(hub, client, friend, frame);
            }
            catch (Exception fault)
            {
                throw new InvalidOperationException($"frame {i} of seed {seed}, {Encoding.UTF8.GetByteCount(frame)} bytes: {(frame.Length > 500 ? $"{frame[..300]}…{frame[^200..]}" : frame)}", fault);
            }

            if (i % FramesPerSession > 0)
                continue;
            client.Break();
            client = hub.Join(client.Id, "den");
        }

        Assert.True(hub.Gate.Counters.Relayed > frames / 20, $"only {hub.Gate.Counters.Relayed} of {frames} frames reached anybody");
        Assert.Equal(received, strangers.Select(stranger => stranger.Frames.Count));
        strangers[0].Offer(strangers[1], "garden");
        Assert.Single(strangers[1].Of("offer"));
        Assert.InRange(hub.Snapshot.Networks, 2, hub.Gate.Settings.Limits.Networks);
    }

    [Fact]
    public void Invalid_key_proofs_never_take_over_an_id()
    {
        using VirtualHub hub = new();
        VirtualClient owner = hub.Join(HubClient.Name(1), "den");
        OddFrames odd = new(new Random(5), owner.Id, HubClient.Name(2), hub.Gate.Settings.Limits);
        for (var i = 0; i < 200; i++)
        {
            VirtualClient other = hub.Connect(owner.Id);
            Assert.Single(other.Of("challenge"));
            string[] frames = [odd.NextProof(), odd.Next(), odd.NextProof()];
            foreach (string frame in frames)
                Assert.True(other.SendText(frame).IsCompletedSuccessfully);
            hub.Time.Advance(TimeSpan.FromSeconds(5));
            Assert.True(other.Closed == (1008, "Peer already connected"), $"round {i} ends with {other.Closed}: {string.Join('\n', frames)}");
        }

        Assert.Null(owner.Closed);
        _ = owner.SendText("""{"type":"ping"}""");
        Assert.Single(owner.Of("pong"));
    }

    private static void Check(VirtualHub hub, VirtualClient client, VirtualClient friend, string frame)
    {
        HubCounters counters = hub.Gate.Counters;
        long outcomes = Outcomes(counters);
        int answers = client.Frames.Count, passedOn = friend.Frames.Count;
        Assert.True(client.SendText(frame).IsCompletedSuccessfully, "the hub does not read on");
        Assert.Null(client.Closed);

        HubLimits limits = hub.Gate.Settings.Limits;
        bool isMessage = SignalCodec.TryDecode(Encoding.UTF8.GetBytes(frame), limits.Protocol, out SignalMessage? message, out _);
        if (isMessage && message!.Kind == SignalKind.Ping && Outcomes(counters) == outcomes)
            Assert.Equal(answers + 1, client.Frames.Count);
        else
            Assert.InRange(Outcomes(counters) - outcomes, isMessage && Silent.Contains(message!.Kind) ? 0 : 1, 1);
        foreach (string told in friend.Frames.Skip(passedOn))
        {
            byte[] utf8 = Encoding.UTF8.GetBytes(told);
            Assert.InRange(utf8.Length, 1, limits.MessageBytes);
            Assert.True(SignalCodec.TryDecode(utf8, limits.Protocol, out SignalMessage? signal, out Rejection unreadable), unreadable.ToString());
            if (signal.Kind == SignalKind.PeerDiscovered)
                Assert.True(PeerDiscoveredData.TryRead(signal.Data, out _, out unreadable), unreadable.ToString());
        }

        _ = client.SendText("""{"type":"ping"}""");
        Assert.Contains("\"pong\"", client.Frames[^1], StringComparison.Ordinal);
    }

    private static long Outcomes(HubCounters counters) => counters.Relayed + counters.Refused.Sum(reason => reason.Value);
}

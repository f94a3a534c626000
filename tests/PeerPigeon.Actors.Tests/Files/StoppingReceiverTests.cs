using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A receiver stops cleanly around the moment at which a confirmed file arrives, and starts again.</summary>
public sealed class StoppingReceiverTests : IDisposable
{
    private readonly TestWorld _world = new(Seeds.Of(5));
    private int _stored;

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 300)]
    [InlineData(8, 0)]
    [InlineData(8, 300)]
    public void File_is_stored_once(int members, int storeMilliseconds)
    {
        TestPeer[] senders = [.. Enumerable.Range(1, members - 1).Select(_ => AddPeer())];
        TestPeer receiver = AddPeer();
        receiver.OnStart(peer => peer.Mesh.StreamReceived += (sender, file) => _ = StoreAsync(file, TimeSpan.FromMilliseconds(storeMilliseconds)));
        var confirmed = 0;
        for (var lead = 0; lead < 400; lead += 8)
        {
            _world.Advance(TimeSpan.FromSeconds(30));
            _stored = 0;

            // A sender that is no neighbour needs a link on demand.
            TestPeer sender = senders.OrderBy(peer => peer.Mesh.GetPeers().Any(link => link.PeerId == receiver.Id)).First();
            Task<bool> sending = _world.Run(() => Task.FromResult(TrySendAsync(sender, receiver)));
            _world.Advance(TimeSpan.FromMilliseconds(lead));
            receiver.Leave();
            receiver.Start();
            bool isConfirmed = _world.Run(() => sending);

            Assert.Equal((lead, isConfirmed ? 1 : 0), (lead, _stored));
            confirmed += isConfirmed ? 1 : 0;
        }

        Assert.InRange(confirmed, 25, 50);
    }

    [Fact]
    public void Reader_that_never_confirms_delays_the_stop_by_at_most_a_second()
    {
        TestPeer sender = AddPeer(), receiver = AddPeer();
        receiver.Mesh.StreamReceived += (sender, file) => _ = StoreAsync(file, Timeout.InfiniteTimeSpan);
        _world.Advance(TimeSpan.FromSeconds(30));
        _ = _world.Begin(() => TrySendAsync(sender, receiver));
        _world.WaitUntil(() => _stored == 1);
        DateTimeOffset stoppingAt = _world.Time.GetUtcNow();

        receiver.Leave();

        Assert.InRange(_world.Time.GetUtcNow() - stoppingAt, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.5));
    }

    [Fact]
    public void File_that_ends_during_the_stop_fails_at_its_reader()
    {
        TestPeer sender = AddPeer(), receiver = AddPeer();
        List<Task> readers = [];
        receiver.Mesh.StreamReceived += (_, file) => readers.Add(StoreAsync(file, Timeout.InfiniteTimeSpan));
        _world.Advance(TimeSpan.FromSeconds(30));
        _world.Links.LimitBandwidth(sender.Id, 100_000, 100_000);
        _ = _world.Begin(() => TrySendAsync(sender, receiver));
        _world.WaitUntil(() => _stored == 1);      // keeps the link open during the stop
        _ = _world.Begin(() => TrySendAsync(sender, receiver, size: 40_000));
        _world.WaitUntil(() => readers.Count == 2);

        receiver.Leave();

        Assert.Equal(MeshErrors.StreamAborted, Assert.Throws<MeshException>(() => _world.Run(() => readers[1])).Code);
    }

    private static async Task<bool> TrySendAsync(TestPeer sender, TestPeer receiver, int size = 3)
    {
        using MemoryStream content = new(new byte[size]);
        try
        {
            SentStream sent = await sender.Mesh.SendStreamAsync(receiver.Id, content);
            return sent.IsConfirmed;
        }
        catch (MeshException)
        {
            return false;
        }
    }

    private async Task StoreAsync(MeshStream file, TimeSpan duration)
    {
        file.ConfirmsManually = true;
        await file.CopyToAsync(Stream.Null);
        _stored++;

        // Stands for the write to disk between reading and confirming.
        await Task.Delay(duration, _world.Time);      // virtual time
        file.Confirm();
    }

    private TestPeer AddPeer() => _world.AddPeer(mesh =>
    {
        mesh.NetworkName = "team";
        mesh.StatePath = "state";
    });
}

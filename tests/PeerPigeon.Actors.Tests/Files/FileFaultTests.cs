using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class FileFaultTests : MessagingSpec
{
    private readonly TestPeer _sender, _receiver;
    private MeshStream? _stream;

    public FileFaultTests()
    {
        (_sender, _receiver) = (Add("sender"), Add("receiver"));
        _receiver.Mesh.StreamReceived += (_, stream) => _stream = stream;
        Pass(10);
    }

    [Fact]
    public void File_is_not_confirmed_if_its_destination_cannot_be_flushed()
    {
        Task<SentStream> sending = Send(100);
        using FullDisk destination = new();

        Assert.Throws<IOException>(() => World.Run(() => _stream!.CopyToAsync(destination)));

        Fails(MeshErrors.StreamAborted, () => World.Run(() => sending));
    }

    [Fact]
    public void Metadata_that_a_receiver_cannot_read_is_refused()
    {
        Assert.Throws<ArgumentException>(() => new StreamOptions { FileName = new('a', 1025) });
        Assert.Throws<ArgumentException>(() => new StreamOptions { MimeType = new('a', 1025) });
        Assert.Throws<ArgumentOutOfRangeException>(() => new StreamOptions { TotalSize = -1 });
    }

    [Fact]
    public void Reader_that_takes_minutes_for_a_file_that_has_arrived_can_confirm_it()
    {
        Task<SentStream> sending = Send(2_000_000);

        _ = World.Begin(async () =>
        {
            await foreach (ReadOnlyMemory<byte> chunk in _stream!.ReadAllAsync())
                await Delay(Math.Max(2, chunk.Length / 5000.0));
        });
        Pass(900);

        Assert.Equal("ok", OutcomeOf(sending));
    }

    [Theory, InlineData(1), InlineData(-1)]
    public void Setting_the_clock_neither_aborts_nor_stalls_a_file(int hours)
    {
        Task<SentStream> sending = Send(300_000, bytesPerSecond: 20_000);
        _ = World.Begin(async () =>
        {
            await foreach (ReadOnlyMemory<byte> chunk in _stream!.ReadAllAsync())
                await Delay(_stream.BytesRead == chunk.Length ? 20 : 0);
        });
        Pass(5);

        foreach (TestPeer peer in World.Peers)
            peer.ClockOffset = TimeSpan.FromHours(hours);
        Pass(60);

        Assert.Equal("ok", OutcomeOf(sending));
    }

    private Task<SentStream> Send(int bytes, long? bytesPerSecond = null)
    {
        Task<SentStream> sending = World.Runtime.Begin(async () =>
        {
            using MemoryStream content = new(new byte[bytes]);
            return await _sender.Mesh.SendStreamAsync(_receiver.Id, content, new StreamOptions { BytesPerSecond = bytesPerSecond });
        });
        World.WaitUntil(() => _stream is not null);
        return sending;
    }

    private sealed class FullDisk : MemoryStream
    {
        public override Task FlushAsync(CancellationToken cancellationToken) => Task.FromException(new IOException("the disk is full"));
    }
}

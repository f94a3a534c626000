using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Byte streams with a small memory budget and a long timeout.</summary>
public sealed class StreamSettingsTests : MessagingSpec
{
    private const int Megabyte = 1 << 20;

    private readonly TestPeer _office, _shop;

    public StreamSettingsTests() : base("peerpigeon.services { buffer-bytes-per-member = 2 MiB, timeout = 30 minutes }")
    {
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(50), MaxLatency = TimeSpan.FromMilliseconds(50) };
        (_office, _shop) = (Add("office"), Add("shop"));
        _shop.Mesh.Accept("download", static async (stream, _, cancel) =>
        {
            for (byte[] size = new byte[1]; await stream.ReadAsync(size, cancel) > 0;)
                await stream.WriteAsync(new byte[size[0] * Megabyte], cancel);
        });
        Pass(5);
    }

    [Fact]
    public void Idle_streams_take_no_memory_from_a_new_one_but_unread_bytes_do()
    {
        ServiceStream[] pool = [Open(), Open(), Open()];
        double alone = Download(pool[0]);
        Array.ForEach(pool[1..], stream => Download(stream));
        Assert.InRange(Download(Open()), 0, 1.5 * alone);

        Array.ForEach(pool, Request);
        Pass(10);
        Assert.InRange(Download(Open()), 2 * alone, 20);

        // The windows shrink while the budget is exceeded, which must not stop the streams.
        Array.ForEach(pool, Read);
        Assert.InRange(Download(Open()), 0, 1.5 * alone);
    }

    [Fact]
    public void Stream_survives_an_outage_that_is_shorter_than_its_timeout()
    {
        ServiceStream stream = Open();
        Pass(1);
        using (World.Partition(_shop))
            World.Advance(TimeSpan.FromMinutes(15));
        World.WaitUntil(() => _office.Mesh.FindMembers(To.Name("shop")).Count == 1, TimeSpan.FromMinutes(10));

        Download(stream);
    }

    private ServiceStream Open() => World.Run(() => _office.Mesh.OpenAsync(To.Name("shop"), "download"));

    private void Request(ServiceStream stream) => World.Run(() => stream.WriteAsync(new byte[] { 3 }).AsTask());

    private void Read(ServiceStream stream) => World.Run(() => stream.ReadExactlyAsync(new byte[3 * Megabyte]).AsTask());

    private double Download(ServiceStream stream) => SecondsOf(() =>
    {
        Request(stream);
        Read(stream);
    });
}

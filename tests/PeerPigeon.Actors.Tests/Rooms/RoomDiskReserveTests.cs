namespace PeerPigeon.Actors.Tests;

public sealed class RoomDiskReserveTests
{
    private const long ReserveBytes = 8 << 20;

    [Fact]
    public async Task Reserve_is_returned_when_a_room_closes_and_allocated_again_without_a_write()
    {
        await using RoomService service = await RoomService.StartAsync();
        string reserve = Path.Combine(service.Directory, "game", "documents.db.reserve");
        await using (MeshHandle first = await service.OpenAsync("game", state: "game"))
        {
            await first.Mesh.Storage.StoreAsync("score", 7);
            Assert.Equal(ReserveBytes, new FileInfo(reserve).Length);
        }

        Assert.Equal(0, new FileInfo(reserve).Length);

        await using MeshHandle second = await service.OpenAsync("game", state: "game");
        Assert.Equal(7, await second.Mesh.Storage.GetAsync<int>("score"));
        Assert.Equal(ReserveBytes, new FileInfo(reserve).Length);
    }
}

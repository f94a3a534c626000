namespace PeerPigeon.Actors.Worker;

/// <summary>Opens rooms with state until one is refused. It prints the refusal, and then a document of the first room.</summary>
internal static class RoomFiller
{
    public static async Task RunAsync(MeshRegistry registry, string directory)
    {
        MeshHandle first = await OpenAsync(0);
        await first.Mesh.Storage.StoreAsync("note", "before");
        try
        {
            for (var number = 1; ; number++)
                await OpenAsync(number);
        }
        catch (IOException refusal)
        {
            Console.WriteLine(refusal.Message);
        }

        await first.Mesh.Storage.StoreAsync("note", "after");
        Console.WriteLine(await first.Mesh.Storage.GetAsync<string>("note"));

        Task<MeshHandle> OpenAsync(int number) =>
            registry.OpenAsync($"room-{number}", new MeshOptions { StatePath = Path.Combine(directory, $"room-{number}") });
    }
}

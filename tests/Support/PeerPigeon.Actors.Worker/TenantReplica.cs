namespace PeerPigeon.Actors.Worker;

/// <summary>A replica without state, with a room for each tenant. The tenants ask it about their room, or to close it.</summary>
internal static class TenantReplica
{
    public static async Task OpenAsync(MeshRegistry registry, Uri hub, int tenants)
    {
        for (var number = 0; number < tenants; number++)
        {
            await registry.OpenAsync($"tenant-{number}", new MeshOptions { SignalingUrl = hub, AllowGlobalFallback = false }, room =>
            {
                room.AddHandler("condition", (TopicMessage<int> _) => Describe(room.Mesh));
                room.AddHandler("count", (TopicMessage<int> _) => CountAsync(room.Mesh.Storage));
                room.AddHandler("close", async (TopicMessage<int> _) => await room.DisposeAsync());
            });
        }
    }

    private static async Task<int> CountAsync(IMeshStorage storage)
    {
        var count = 0;
        string? after = null;
        do
        {
            DocumentPage page = await storage.ListAsync(new DocumentQuery { After = after });
            count += page.Documents.Length;
            after = page.Next;
        }
        while (after is not null);
        return count;
    }

    private static string Describe(IPeerPigeonMesh mesh) => mesh.Storage.CatchUp == CatchUpState.Compared
        ? "complete"
        : mesh.GetProblems().FirstOrDefault(problem => problem.Code == MeshStatus.Problem.Memory)?.Detail ?? "pending";
}

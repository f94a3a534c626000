using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Backend;

/// <summary>The ways to send to a member that need not be a neighbour. The first four run at the full rate.</summary>
internal enum Way
{
    AskAny,
    AskTopicOwner,
    Publish,
    PublishToGroup,
    AskByName,
    AskAll,
    Broadcast,
    DirectMessage,
    Work,
    WorkForTopicOwner,
    DurableByName,
    DurableToAll,
    Document,
    Record,
    ByteStream,
    File,
}

/// <summary>One call to the service, and the guarantee that it has.</summary>
/// <param name="Number">Its content.</param>
/// <param name="Way">How it is sent.</param>
/// <param name="Topic">Selects the replicas of the ways that use a topic of their own.</param>
/// <param name="Addressee">The replica of the ways that use a name.</param>
/// <param name="At">When it was made.</param>
internal sealed record BackendCall(int Number, Way Way, int Topic, Replica Addressee, DateTimeOffset At)
{
    // A message takes some milliseconds, a process must announce itself once it is linked, and a process that dies silently is noticed late.
    private static readonly TimeSpan Transit = TimeSpan.FromSeconds(1), Joining = TimeSpan.FromSeconds(2), Detection = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);
    private static readonly To Service = To.Tag("role", "api");

    private bool IsDurable => Way is Way.Work or Way.WorkForTopicOwner or Way.DurableByName or Way.DurableToAll;

    public Task SendAsync(IPeerPigeonMesh mesh) => Way switch
    {
        Way.AskAny => mesh.AskAsync<int>(To.Any, "quote", Number),
        Way.AskTopicOwner => mesh.AskAsync<int>(To.Any, $"room.{Topic}.move", Number),
        Way.Publish => mesh.PublishAsync($"user.{Topic}", Number),
        Way.PublishToGroup => mesh.PublishAsync($"job.{Topic}", Number),
        Way.AskByName => mesh.AskAsync<int>(To.Name(Addressee.Name), "quote", Number),
        Way.AskAll => mesh.AskAllAsync<int>(Service, "quote", Number).CountAsync().AsTask(),
        Way.Broadcast => mesh.SendMessageAsync($"{Number}"),
        Way.DirectMessage => mesh.SendDirectMessageAsync(Addressee.Peer.Id, $"{Number}"),
        Way.Work => mesh.EnqueueAsync(To.Any, "task", Number, Lifetime),
        Way.WorkForTopicOwner => mesh.EnqueueAsync(To.Any, $"room.{Topic}.move", Number, Lifetime),
        Way.DurableByName => mesh.EnqueueAsync(To.Name(Addressee.Name), "task", Number, Lifetime),
        Way.DurableToAll => mesh.EnqueueAllAsync(Service, "task", Number, Lifetime),
        Way.Document => mesh.Storage.StoreAsync($"order-{Number}", Number, new StoreOptions { Space = DocumentSpace.Shared }),
        Way.Record => mesh.Dht.PutAsync($"order-{Number}", Number),
        Way.ByteStream => EchoAsync(mesh),
        _ => SendFileAsync(mesh),
    };

    /// <summary>Describes how the guarantee was broken; null if it holds.</summary>
    public string? Check(Task outcome, IReadOnlyList<Replica> processes, BackendPlan plan, TestWorld world)
    {
        Replica[] able = [.. processes.Where(process => CouldServe(process, plan))];
        bool metKill = Array.Exists(able, process => process.WasKilled && At > process.StoppedAt - Transit && At < process.StoppedAt + Detection);
        int runs = processes.Sum(process => process.CountOf(Number));
        bool mayFail = Way switch
        {
            Way.AskAny or Way.AskTopicOwner or Way.PublishToGroup or Way.ByteStream => metKill,
            Way.AskByName => !WasRunning(Addressee) || processes.Any(StillClaimsName),
            Way.DirectMessage or Way.File => !WasRunning(Addressee),
            _ => false,
        };
        if (!outcome.IsCompletedSuccessfully)
            return mayFail && outcome.IsFaulted ? null : outcome.Exception?.InnerException?.Message ?? "it did not complete";

        return Way switch
        {
            Way.Publish or Way.AskAll or Way.Broadcast => CheckEach(able),
            Way.DurableToAll => Enumerable.Range(0, plan.Replicas).Select(RunsInSlot).Select(CheckRuns).FirstOrDefault(error => error is not null),
            Way.Document or Way.Record => world.Run(() => IsStoredAsync(processes[^1].Peer.Mesh)) ? null : "the newest replica cannot read it",
            _ => CheckRuns(runs),
        };

        int RunsInSlot(int slot) => able.Where(process => process.Slot == slot).Sum(process => process.CountOf(Number));

        string? CheckRuns(int count) => count switch
        {
            0 when mayFail => null,
            1 => null,
            2 when IsDurable && able.Any(process => process.WasKilled && process.CountOf(Number) > 0) => null,

            // Work runs at least once, so it is assigned again if the killed replica may have taken it.
            2 when metKill && Way is Way.Work or Way.WorkForTopicOwner => null,
            _ => $"it ran {count} times",
        };
    }

    private bool CouldServe(Replica process, BackendPlan plan) =>
        Way is not (Way.AskTopicOwner or Way.Publish or Way.PublishToGroup or Way.WorkForTopicOwner) || plan.Owns(process.Slot, Topic);

    // A successor takes over a name only when its predecessor has left the hub, which a machine without power does not do.
    private bool StillClaimsName(Replica process) =>
        process.HasLostPower && Addressee.Succeeds(process) && At < process.StoppedAt + Detection;

    private bool WasRunning(Replica process) => At >= process.LinkedAt + Joining && !(At > process.StoppedAt - Transit);

    private string? CheckEach(Replica[] able) => able
        .Where(process => process.CountOf(Number) > 1 || (process.CountOf(Number) == 0 && WasRunning(process)))
        .Select(process => $"{process} got it {process.CountOf(Number)} times")
        .FirstOrDefault();

    private async Task EchoAsync(IPeerPigeonMesh mesh)
    {
        await using ServiceStream stream = await mesh.OpenAsync(Service, "echo");
        await stream.WriteAsync(BitConverter.GetBytes(Number));
        stream.CompleteWrites();
        Assert.Equal(Number, await Replica.ReadNumberAsync(stream));
    }

    private async Task SendFileAsync(IPeerPigeonMesh mesh)
    {
        using MemoryStream content = new(BitConverter.GetBytes(Number));
        await mesh.SendStreamAsync(Addressee.Peer.Id, content);
    }

    private async Task<bool> IsStoredAsync(IPeerPigeonMesh mesh) => Way == Way.Document
        ? await mesh.Storage.GetAsync($"order-{Number}", new DocumentOptions { Space = DocumentSpace.Shared }) is not null
        : await mesh.Dht.GetAsync($"order-{Number}") is not null;
}

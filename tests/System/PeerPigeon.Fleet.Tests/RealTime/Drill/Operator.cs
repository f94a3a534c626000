using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

/// <summary>Reads what the product reports, and applies the remedies of its manual. Every remedy needs a <see cref="Report"/>.</summary>
/// <remarks>It uses only what a person could: the machines' HTTP endpoints, their logs, and <c>restore</c>. It repairs from the office.</remarks>
internal sealed class Operator(Chain chain, Action<string> log)
{
    public const string Token = "3b1f6c0e9a7d4e52b8c1d0f4a6e97c25";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<TestMachine, List<string>> _backups = [];

    /// <summary>The backups of a machine, oldest first.</summary>
    public IReadOnlyList<string> BackupsOf(TestMachine machine) => _backups[machine];

    public async Task BackUpAsync(TestMachine machine)
    {
        List<string> backups = _backups.GetOrAdd(machine, _ => []);
        string path = Path.Combine(chain.World.Directory, $"{machine.Name}-{backups.Count + 1}.backup");
        using HttpClient http = ClientOf(machine);
        await File.WriteAllBytesAsync(path, await http.GetByteArrayAsync("api/backup"));
        backups.Add(path);
    }

    /// <summary>Waits until the mesh of one of some machines has a problem with its <c>queue</c>, <c>storage</c> or <c>roster</c>.</summary>
    public Task<Report> AwaitMeshHealthAsync(IReadOnlyList<string> names, string part, string text) => AwaitAsync(names, text, async name =>
        await GetAsync(name, "health/ready") is { } json && JsonNode.Parse(json)![part] is { } health && (string?)health["status"] != "ok"
            ? [$"{health["status"]}: {health["detail"]}"]
            : []);

    /// <summary>Waits until the health checks of one of some shops have a problem.</summary>
    public Task<Report> AwaitShopHealthAsync(IReadOnlyList<string> shops, string text) => AwaitAsync(shops, text, ReadShopHealthAsync);

    /// <summary>Waits until a machine has logged a warning since its start.</summary>
    public Task<Report> AwaitLogAsync(string name, string text) =>
        AwaitAsync([name], text, _ => Task.FromResult(chain[name].Services.GetRequiredService<WarningLog>().Lines));

    /// <summary>Starts a machine that must refuse to.</summary>
    public async Task<Report> FailToStartAsync(string name, string text)
    {
        Exception error = await Assert.ThrowsAnyAsync<Exception>(chain[name].StartAsync);
        return await AwaitAsync([name], text, _ => Task.FromResult<IEnumerable<string>>([error.Message]));
    }

    /// <summary>Applies a remedy that is outside the product, such as a rollback.</summary>
    public Task RemedyAsync(Report cause, string remedy, Func<Task> apply)
    {
        log($"operator: {remedy}, because {cause.Machine} reports \"{cause.Text}\"");
        return apply();
    }

    /// <inheritdoc cref="RemedyAsync" />
    public void Remedy(Report cause, string remedy, Action apply) => _ = RemedyAsync(cause, remedy, () =>
    {
        apply();
        return Task.CompletedTask;
    });

    public Task ClearLossesAsync(Report cause) => RemedyAsync(cause, "clear the losses from the office", async () =>
    {
        await PollAsync(
            () => $"the office has not reached {cause.Machine}",
            () => TryAtOfficeAsync(office => office.Roster.ClearStorageLossesAsync(To.Name(cause.Machine))));
        Assert.Empty(chain[cause.Machine].Mesh.GetStatus().StorageLosses);
    });

    /// <summary>Changes the roster at an admin.</summary>
    public async Task AdministerAsync(string admin, string command, JsonObject request)
    {
        // Its roster may be arriving, after a damaged file or a restore.
        await chain.WaitUntilAsync(() => chain[admin].Mesh.Roster.Roles.Contains("admin"));
        using HttpClient http = ClientOf(chain[admin]);
        using HttpResponseMessage response = await http.PostAsJsonAsync($"api/roster/{command}", request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>The same as a remedy.</summary>
    public Task AdministerAsync(Report cause, string admin, string command, JsonObject request) =>
        RemedyAsync(cause, $"{command} with '{request.First().Key}' at {admin}", () => AdministerAsync(admin, command, request));

    public Task RestoreAsync(Report cause, string backup) => RemedyAsync(cause, $"restore {Path.GetFileName(backup)}", async () =>
    {
        await IPeerPigeonMesh.RestoreAsync(backup, Chain.StateOf(chain[cause.Machine]));
        await chain[cause.Machine].StartAsync();
    });

    /// <summary>Waits until the sales that some shops have now are booked, so that no later event can repair what a remedy has left.</summary>
    /// <param name="shops">The shops.</param>
    /// <param name="retry">The repair that the office asks for whenever a shop reports failed sales; null if none should fail.</param>
    public Task AwaitBookingsAsync(IReadOnlyList<string> shops, string? retry = null) => Task.WhenAll(shops.Select(async shop =>
    {
        string[]? awaited = null;
        await PollAsync(() => $"{shop} has not booked {string.Join(' ', awaited ?? [])}", async () =>
        {
            if (retry is not null && (await ReadShopHealthAsync(shop)).FirstOrDefault(HasFailedSales) is { } failed)
                await RemedyAsync(new(shop, failed), $"{retry} from the office", () => RepairAsync(shop, retry));
            if (await GetAsync(shop, "sales") is not { } json)
                return false;
            string[] unbooked = [.. JsonNode.Parse(json)!.AsArray().Where(sale => !(bool)sale!["isBooked"]!).Select(sale => $"{sale!["receipt"]}")];
            awaited = [.. unbooked.Intersect(awaited ?? unbooked, StringComparer.Ordinal)];
            return awaited.Length == 0;
        });

        static bool HasFailedSales(string line) => line.Contains("outbox messages have failed", StringComparison.Ordinal);
    }));

    private static HttpClient ClientOf(TestMachine machine)
    {
        HttpClient http = machine.CreateClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        return http;
    }

    private static async Task PollAsync(Func<string> failure, Func<Task<bool>> isDone)
    {
        using CancellationTokenSource hang = new(Chain.HangGuard);
        while (!await isDone())
        {
            if (hang.IsCancellationRequested)
                throw new TimeoutException($"{failure()} within {Chain.HangGuard}");
            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    private static async Task<Report> AwaitAsync(IReadOnlyList<string> names, string text, Func<string, Task<IEnumerable<string>>> read)
    {
        Report[] reports = [];
        await PollAsync(() => $"{string.Join(" or ", names)} has not reported \"{text}\", only [{string.Join<Report>(", ", reports)}]", async () =>
        {
            IEnumerable<Report>[] all = await Task.WhenAll(names.Select(async name => (await read(name)).Select(line => new Report(name, line))));
            reports = [.. all.SelectMany(some => some)];
            return reports.Any(IsAwaited);
        });
        return reports.First(IsAwaited);

        bool IsAwaited(Report report) => report.Text.Contains(text, StringComparison.Ordinal);
    }

    private Task<bool> RepairAsync(string shop, string action) => TryAtOfficeAsync(office => office.AskAsync<int>(To.Name(shop), "outbox", action));

    /// <returns>False if it has failed, as it does while the admin, the member or a line between them is down.</returns>
    private async Task<bool> TryAtOfficeAsync(Func<IPeerPigeonMesh, Task> call)
    {
        try
        {
            await call(chain[chain.Offices[0]].Mesh);
            return true;
        }
        catch (Exception error) when (error is MeshException or InvalidOperationException)
        {
            log($"operator: that has failed: {error.Message}");
            return false;
        }
    }

    private async Task<IEnumerable<string>> ReadShopHealthAsync(string shop) =>
        (await GetAsync(shop, "health"))?.Split('\n').Where(line => !line.Contains(": Healthy:", StringComparison.Ordinal)) ?? [];

    /// <returns>Null while the machine is down.</returns>
    private async Task<string?> GetAsync(string name, string route)
    {
        try
        {
            using HttpClient http = ClientOf(chain[name]);
            using HttpResponseMessage response = await http.GetAsync(route);
            if (response.StatusCode is not HttpStatusCode.ServiceUnavailable)
                response.EnsureSuccessStatusCode();
            return await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException error) when ((int?)error.StatusCode is null or >= 500)
        {
            return null;
        }
    }

    /// <summary>A problem in the words of the product.</summary>
    internal sealed record Report(string Machine, string Text);
}

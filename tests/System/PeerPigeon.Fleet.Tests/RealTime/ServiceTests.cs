using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Fleet.RealTime;

[Trait("Category", "Long")]
[Collection(nameof(RealTime))]
[SuppressMessage("Design", "CA1001", Justification = "xUnit disposes it through IAsyncLifetime.")]
public sealed class ServiceTests : IAsyncLifetime
{
    private readonly Chain _chain = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _chain.DisposeAsync();

    [Theory]
    [InlineData("1", "2", null)]
    [InlineData("2", "1", null)]
    [InlineData("2", "2", "Ada")]
    public async Task Versions_read_each_other_and_a_repeated_request_is_booked_once(string atOffice, string atShop, string? cashier)
    {
        _chain.Settings["Fleet:SaleVersion"] = atOffice;
        await _chain.AddOfficeAsync();
        _chain.Settings["Fleet:SaleVersion"] = atShop;
        TestMachine shop = await _chain.AddShopAsync();

        Assert.Equal(HttpStatusCode.Accepted, await SellAsync(shop, "1041", 9.99m));
        await WaitUntilBookedAsync(shop);

        Assert.Equal(HttpStatusCode.Accepted, await SellAsync(shop, "1041", 9.99m));
        Assert.Equal(HttpStatusCode.Conflict, await SellAsync(shop, "1041", 5));
        Assert.Equal(HttpStatusCode.BadRequest, await SellAsync(shop, receipt: null, 5));
        await WaitUntilBookedAsync(shop);
        Assert.Equal([new("shop-1", "1041", 9.99m)], _chain.Ledger.ReadBookings());
        Assert.Equal([cashier], _chain.Ledger.Query("SELECT Cashier FROM Bookings", row => row[0] as string));
    }

    [Fact]
    public async Task Rejected_sale_is_reported_and_is_booked_after_a_retry()
    {
        TestMachine office = await _chain.AddOfficeAsync();
        TestMachine shop = await _chain.AddShopAsync();
        await _chain.WaitUntilAsync(() => shop.Mesh.Roster.GetSnapshot().Policy is not null);
        using HttpClient staff = shop.CreateClient();

        // The exact topic takes precedence over the sample's pattern.
        await using (office.Mesh.Handle<object, bool>("sales.shop-1", Reject))
        {
            await SellAsync(shop, "1041", 9.99m);
            await _chain.World.WaitUntilAsync(IsReportedAsync, Chain.HangGuard);
            Assert.Contains("\"isBooked\":false", await staff.GetStringAsync("sales"), StringComparison.Ordinal);
        }

        Assert.Equal("1", await (await staff.PostAsync("outbox/retry", content: null)).Content.ReadAsStringAsync());
        await WaitUntilBookedAsync(shop);
        Assert.Equal([new("shop-1", "1041", 9.99m)], _chain.Ledger.ReadBookings());
        Assert.Contains("\"isBooked\":true", await staff.GetStringAsync("sales"), StringComparison.Ordinal);

        async Task<bool> IsReportedAsync() =>
            (await (await staff.GetAsync("health")).Content.ReadAsStringAsync()).Contains("rejected: a bad deployment", StringComparison.Ordinal);

        static Task<bool> Reject(object sale, TopicMessage<object> message, CancellationToken cancel)
        {
            message.Reject("a bad deployment");
            return Task.FromResult(true);
        }
    }

    [Fact]
    public async Task Shop_that_was_off_resumes_its_download_and_starts_again_if_the_result_is_damaged()
    {
        RangeRecorder requests = new();
        TestMachine office = await _chain.AddOfficeAsync(services => services.AddSingleton<IStartupFilter>(requests));
        TestMachine shop = await _chain.AddShopAsync();
        await shop.StopAsync();
        byte[] image = RandomNumberGenerator.GetBytes(1_000_000);
        string name = Convert.ToHexStringLower(SHA256.HashData(image)), updates = Path.Combine(Chain.DataOf(shop), "updates");
        using HttpClient staff = office.CreateClient();
        (await staff.PutAsync("update", new ByteArrayContent(image))).EnsureSuccessStatusCode();
        await File.WriteAllBytesAsync(Path.Combine(updates, $"{name}.partial"), new byte[400_000]);

        await shop.StartAsync();
        await _chain.WaitUntilAsync(() => File.Exists(Path.Combine(updates, name)));

        Assert.Equal(["bytes=400000-", "bytes=0-"], requests.Ranges);
        Assert.Equal(image, await File.ReadAllBytesAsync(Path.Combine(updates, name)));

        // The same with a sound part: one request for the rest suffices.
        await shop.StopAsync();
        File.Delete(Path.Combine(updates, name));
        await File.WriteAllBytesAsync(Path.Combine(updates, $"{name}.partial"), image[..700_000]);
        await shop.StartAsync();
        await _chain.WaitUntilAsync(() => File.Exists(Path.Combine(updates, name)));

        Assert.Equal(["bytes=400000-", "bytes=0-", "bytes=700000-"], requests.Ranges);
        using HttpClient till = shop.CreateClient();
        Assert.Equal($"[\"{name}\"]", await till.GetStringAsync("update"));
    }

    [Fact]
    public async Task Shop_cannot_use_the_routes_of_the_operator()
    {
        _chain.Settings["ApiToken"] = "a-token-for-this-test";
        await _chain.AddOfficeAsync();
        TestMachine shop = await _chain.AddShopAsync();
        await SellAsync(shop, "1041", 9.99m);
        await WaitUntilBookedAsync(shop);
        using HttpClient office = shop.Services.GetRequiredService<IHttpClientFactory>().CreateClient("office");

        Assert.Equal(HttpStatusCode.Forbidden, (await office.GetAsync("sales")).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await office.PutAsync("update", new ByteArrayContent([1]))).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await office.GetAsync("api/status")).StatusCode);
    }

    private static async Task<HttpStatusCode> SellAsync(TestMachine shop, string? receipt, decimal amount)
    {
        using HttpClient till = shop.CreateClient();
        using HttpResponseMessage response = await till.PostAsJsonAsync("sales", new { receipt, amount, cashier = "Ada" });
        return response.StatusCode;
    }

    private Task WaitUntilBookedAsync(TestMachine shop) => _chain.WaitUntilAsync(() => Chain.JournalOf(shop).ReadOutbox().Count == 0);

    private sealed class RangeRecorder : IStartupFilter
    {
        public ConcurrentQueue<string> Ranges { get; } = [];

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use((http, inner) =>
        {
            if (http.Request.Headers.Range is [{ } range])
                Ranges.Enqueue(range);
            return inner(http);
        }));
    }
}

using Microsoft.Extensions.DependencyInjection;

namespace Fleet.RealTime.Drill;

// Bad versions, and the failures of a handler and its database.
internal sealed partial class Events
{
    private Task DeployOfficesThatThrowAsync() => drill.ReserveAsync([Incident], async () =>
    {
        const string Error = "a bug in this version";
        drill.Log("the offices get a version that throws");
        await InstallAsync(_chain.Offices, Defects.Throws(Error, isAffected: _ => true));

        Operator.Report report = await _operator.AwaitMeshHealthAsync(_chain.Offices, "queue", Error);
        await _operator.RemedyAsync(report, "roll back the offices", () => InstallAsync(_chain.Offices, defect: null));
        await RecoverAsync(_chain.Shops);
    });

    private Task DeployOfficesThatCannotReadAsync() => drill.ReserveAsync([Incident], async () =>
    {
        drill.Log("the offices get a version that cannot read sales");
        await InstallAsync(_chain.Offices, Defects.ChangesFormat);

        Operator.Report report = await _operator.AwaitShopHealthAsync(_chain.Shops, "outbox messages have failed");
        await _operator.RemedyAsync(report, "roll back the offices", () => InstallAsync(_chain.Offices, defect: null));
        await RecoverAsync(_chain.Shops, "retry");
    });

    private Task DeployShopThatWritesNonsenseAsync(string shop) => drill.ReserveAsync([Incident], async () =>
    {
        drill.Log($"{shop} gets a version that writes unreadable sales");
        await InstallAsync([shop], Defects.ChangesFormat);

        Operator.Report report = await _operator.AwaitShopHealthAsync([shop], "outbox messages have failed");
        await _operator.RemedyAsync(report, $"roll back {shop}", () => InstallAsync([shop], defect: null));
        await RecoverAsync([shop], "rebuild");
    });

    private Task SellPoisonAsync(string shop) => drill.ReserveAsync([Incident], async () =>
    {
        const string Error = "a bug with this one sale";
        (string Shop, string Receipt) poison = default;
        await InstallAsync(_chain.Offices, Defects.Throws(Error, sale => sale == poison));

        // The next sale may already be on its way.
        int number = drill.Tills.Single(till => till.Shop == shop).Confirmed.Count + 3;
        poison = (shop, $"R{number}");
        drill.Log($"no office can book {shop}/R{number}");

        Operator.Report report = await _operator.AwaitShopHealthAsync([shop], Error);
        await _chain.WaitUntilAsync(() => _chain.Ledger.ReadBookings().Exists(sale => sale.Shop == shop && sale.Receipt == $"R{number + 1}"));
        await _operator.RemedyAsync(report, "deploy a fix at the offices", () => InstallAsync(_chain.Offices, defect: null));
        await RecoverAsync([shop]);
    });

    private Task HangHandlerAsync(string office) => drill.ReserveAsync([Incident], async () =>
    {
        await drill.ReserveAsync([office], async () =>
        {
            drill.Log($"a handler at {office} hangs, and ignores its token");
            LedgerConnection.Of(_chain[office]).HangOnce();

            Operator.Report report = await _operator.AwaitMeshHealthAsync([office], "queue", "restart this peer");
            await _operator.RemedyAsync(report, $"kill and restart {office}", async () =>
            {
                await _chain[office].CrashAsync();
                await _chain[office].StartAsync();
            });
        });
        await RecoverAsync(_chain.Shops);
    });

    private Task StopLedgerAsync() => drill.ReserveAsync([Incident], async () =>
    {
        // An office does not start without its database.
        await drill.ReserveAsync(_chain.Offices, async () =>
        {
            drill.Log("the ledger's database is down");
            List<LedgerConnection> connections = _chain.Offices.ConvertAll(office => LedgerConnection.Of(_chain[office]));
            connections.ForEach(connection => connection.SetDown(true));

            Operator.Report report = await _operator.AwaitMeshHealthAsync(_chain.Offices, "queue", LedgerConnection.Refused);
            _operator.Remedy(report, "start the database", () => connections.ForEach(connection => connection.SetDown(false)));
        });
        await RecoverAsync(_chain.Shops);
    });

    private async Task InstallAsync(IReadOnlyList<string> names, Action<IServiceCollection>? defect)
    {
        foreach (string name in names)
        {
            await drill.ReserveAsync([name], async () =>
            {
                await _chain[name].StopAsync();
                _chain.Defects[name] = defect;
                await _chain[name].StartAsync();
            });
        }
    }

    // Call it without a reserved machine, because the sales may have to wait for the remedy of another event.
    private async Task RecoverAsync(IReadOnlyList<string> shops, string? retry = null)
    {
        await _operator.AwaitBookingsAsync(shops, retry);
        drill.Log($"the sales of {string.Join(" and ", shops)} are booked");
    }
}

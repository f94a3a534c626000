using PeerPigeon.Actors;

namespace Fleet.VirtualTime.Month;

public sealed class RestartTests
{
    // The hub still counts the removed machine when the shop restarts.
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    public void Stored_sales_do_not_wait_for_the_documents(int seed)
    {
        using var chain = new Chain(seed, shops: 3, leaves: 0, trace: null);
        (ShopMachine shop, ShopMachine stolen, Sale sale) = (chain.Shops[1], chain.Shops[2], new Sale("R1", 1));
        Configure(18);
        stolen.StopFor(TimeSpan.FromSeconds(100), isClean: false);
        stolen.IsRetired = true;
        chain.World.Run(() => chain.Offices[0].Mesh.Roster.RemoveAsync(To.Name(stolen.Name)));
        Pass(300);
        shop.DisconnectFor(TimeSpan.FromSeconds(200));
        Pass(100);
        chain.World.Run(() => shop.Edge.SellAsync(sale));
        shop.StopFor(TimeSpan.FromSeconds(600), isClean: false);
        Pass(100);
        Configure(19);

        Pass(400 + Machine.RecoveryTime.TotalSeconds);

        Assert.True(chain.Ledger.Contains(shop.Name, sale));

        void Pass(double seconds) => chain.Agenda.RunUntil(chain.Agenda.Now + TimeSpan.FromSeconds(seconds));

        void Configure(int celsius)
        {
            chain.World.Run(() => chain.Offices[1].Office.ConfigureAsync(new(celsius, ReportSeconds: 3600)));
            Pass(100);
        }
    }
}

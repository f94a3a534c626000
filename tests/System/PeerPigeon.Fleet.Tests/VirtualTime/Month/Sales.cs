using PeerPigeon.Actors;

namespace Fleet.VirtualTime.Month;

/// <summary>Operates the tills, and checks that every sale reaches the ledger as soon as its shop can reach an office.</summary>
internal sealed class Sales(Chain chain)
{
    // Work leaves a silent worker after this time, and avoids one whose disk has failed (docs/build/durable-messages.md).
    private static readonly TimeSpan WorkerSilence = TimeSpan.FromSeconds(30), WorkerAvoidance = TimeSpan.FromMinutes(2);

    private readonly List<(ShopMachine Shop, Sale Sale, TimeSpan At)> _open = [];
    private readonly List<(ShopMachine Shop, Sale Sale)> _copied = [];
    private int _receipts;

    public int Recorded { get; private set; }

    /// <summary>The sales whose only copy was on a disk that was destroyed or stolen.</summary>
    public int LostWithDisk { get; private set; }

    /// <summary>The sales that had a copy at another member when their machine was destroyed. None is excused.</summary>
    public int Copied { get; private set; }

    public int Open => _open.Count + _copied.Count;

    public void Sell(ShopMachine shop) => Sell(shop, new($"R{++_receipts}", chain.Agenda.Random.Next(100, 10_000) / 100m));

    public void SellWithCopy(ShopMachine shop, OfficeMachine office)
    {
        Sale sale = new($"R{++_receipts}", 1);
        chain.World.Run(() => shop.Edge.SellWithCopyAsync(sale, office.Name));
        _copied.Add((shop, sale));
        Copied++;
    }

    /// <summary>Excuses the sales without a copy. The check has run before, so those are only what the shop could not deliver.</summary>
    public void OnDiskLost(ShopMachine shop)
    {
        Check();
        LostWithDisk += _open.RemoveAll(open => open.Shop == shop);
    }

    public void Check()
    {
        Recorded += _open.RemoveAll(open => chain.Ledger.Contains(open.Shop.Name, open.Sale));
        Recorded += _copied.RemoveAll(copied => chain.Ledger.Contains(copied.Shop.Name, copied.Sale));
        chain.Agenda.Check(
            _copied.Count == 0 || chain.SteadyOffices.Count < chain.Offices.Count, () => $"the copied {_copied[0]} has not reached its office");
        if (chain.SteadyOffices.All(office => chain.Agenda.Now - office.DiskFreedAt < WorkerAvoidance))
            return;
        foreach ((ShopMachine shop, Sale sale, TimeSpan at) in _open)
        {
            bool mayFailOver = chain.Offices.Exists(office => !office.IsSteady && (at - office.ChangedAt).Duration() < WorkerSilence);
            bool isDue = shop.IsSteady && chain.Agenda.Now - at >= Machine.RecoveryTime + (mayFailOver ? WorkerSilence : TimeSpan.Zero);
            chain.Agenda.Check(!isDue, () => $"{sale} of {shop} at {at} has not reached an office");
        }
    }

    // The till repeats a sale until the mesh has accepted it.
    private void Sell(ShopMachine shop, Sale sale)
    {
        if (shop.IsRetired)
            return;
        if (shop.Peer.IsRunning && TryEnqueue(shop, sale))
        {
            _open.Add((shop, sale, chain.Agenda.Now));
            chain.Agenda.After(Machine.RecoveryTime, Check);
            chain.Agenda.After(Machine.RecoveryTime + WorkerSilence, Check);
        }
        else
        {
            chain.Agenda.After(TimeSpan.FromMinutes(20), () => Sell(shop, sale));
        }
    }

    private bool TryEnqueue(ShopMachine shop, Sale sale)
    {
        try
        {
            chain.World.Run(() => shop.Edge.SellAsync(sale));
            return true;
        }
        catch (MeshException error) when (error.Code is MeshErrors.StoreFull && !shop.IsSteady)
        {
            return false;
        }
    }
}

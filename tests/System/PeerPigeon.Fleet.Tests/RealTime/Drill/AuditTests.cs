namespace Fleet.RealTime.Drill;

public sealed class AuditTests
{
    private static readonly Sale First = new("shop-1", "R1", 5), Second = new("shop-2", "R1", 7);

    [Fact]
    public void Only_a_missing_sale_whose_copies_were_destroyed_is_excused()
    {
        Sale third = new("shop-2", "R2", 9);

        var audit = Audit.Of([First, Second, third], ledger: [third], wasDestroyed: sale => sale.Shop == "shop-2");

        Assert.Equal(1, audit.Excused);
        Assert.Equal(["shop-1/R1 was confirmed, but is not booked"], audit.Violations);
    }

    [Fact]
    public void Repeated_wrong_and_unknown_bookings_are_never_excused()
    {
        var audit = Audit.Of([First, Second], ledger: [First, First, Second with { Amount = 8 }, new("shop-3", "R1", 1)], wasDestroyed: _ => true);

        Assert.Equal(
            ["shop-1/R1 is booked 2 times", "shop-2/R1 is booked with 8 instead of 7", "shop-3/R1 is booked, but no till sold it"],
            audit.Violations);
    }
}

namespace Fleet.RealTime.Drill;

/// <summary>Compares the ledger with what the tills have confirmed.</summary>
/// <param name="Confirmed">The number of confirmed sales.</param>
/// <param name="Excused">How many of them are missing because the drill has destroyed every readable copy.</param>
/// <param name="Violations">Everything else that is wrong.</param>
internal sealed record Audit(int Confirmed, int Excused, IReadOnlyList<string> Violations)
{
    public static Audit Of(IReadOnlyCollection<Sale> confirmed, IReadOnlyCollection<Sale> ledger, Func<Sale, bool> wasDestroyed)
    {
        ILookup<(string, string), Sale> bookings = ledger.ToLookup(KeyOf);
        List<string> violations = [];
        int excused = 0;
        foreach (Sale sale in confirmed)
        {
            switch (bookings[KeyOf(sale)].ToArray())
            {
                case [] when wasDestroyed(sale):
                    excused++;
                    break;
                case []:
                    violations.Add($"{Name(sale)} was confirmed, but is not booked");
                    break;
                case [var booked] when booked.Amount != sale.Amount:
                    violations.Add($"{Name(sale)} is booked with {booked.Amount} instead of {sale.Amount}");
                    break;
                case { Length: > 1 and var times }:
                    violations.Add($"{Name(sale)} is booked {times} times");
                    break;
            }
        }

        violations.AddRange(ledger.ExceptBy(confirmed.Select(KeyOf), KeyOf).Select(sale => $"{Name(sale)} is booked, but no till sold it"));
        return new(confirmed.Count, excused, violations);
    }

    private static (string, string) KeyOf(Sale sale) => (sale.Shop, sale.Receipt);

    private static string Name(Sale sale) => $"{sale.Shop}/{sale.Receipt}";
}

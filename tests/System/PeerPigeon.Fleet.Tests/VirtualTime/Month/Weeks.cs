namespace Fleet.VirtualTime.Month;

/// <summary>Selects the two weeks of daily samples that the growth checks compare. All weeks have the same kinds of faults.</summary>
internal static class Weeks
{
    // Outcomes of durable messages are kept for a week, so the first nine days are a warm-up.
    public static IEnumerable<T> Early<T>(IEnumerable<T> days) => days.Take(9..16);

    public static IEnumerable<T> Last<T>(IEnumerable<T> days) => days.TakeLast(7);

    public static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length / 2];
    }
}

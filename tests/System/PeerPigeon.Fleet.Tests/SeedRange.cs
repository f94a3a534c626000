using System.Globalization;

namespace Fleet;

internal static class SeedRange
{
    /// <summary>The seeds in an environment variable, such as 7 or 1-50. The default is 1.</summary>
    public static TheoryData<int> From(string variable)
    {
        string seeds = Environment.GetEnvironmentVariable(variable) ?? "1";
        int[] range = [.. seeds.Split('-').Select(seed => int.Parse(seed, CultureInfo.InvariantCulture))];
        return [.. Enumerable.Range(range[0], range[^1] - range[0] + 1)];
    }
}

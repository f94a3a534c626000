using System.Globalization;

namespace PeerPigeon.Tests;

/// <summary>Runs tests in virtual time with other seeds, to show that they do not depend on one schedule.</summary>
internal static class Seeds
{
    /// <summary>Adds <c>PIGEON_SEED_OFFSET</c>, which is 0 by default, to the seed of a test.</summary>
    public static ulong Of(ulong seed) =>
        Environment.GetEnvironmentVariable("PIGEON_SEED_OFFSET") is { Length: > 0 } offset
            ? seed + ulong.Parse(offset, NumberStyles.None, CultureInfo.InvariantCulture)
            : seed;
}

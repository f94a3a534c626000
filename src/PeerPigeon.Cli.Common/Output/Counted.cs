using System.Globalization;

namespace PeerPigeon.Cli.Output;

/// <summary>Formats a count with a singular or plural noun.</summary>
internal static class Counted
{
    /// <summary><c>1 error</c>, <c>2 errors</c>.</summary>
    /// <param name="one">The singular noun. Its plural is formed by adding s.</param>
    public static string Of(long count, string one) => string.Create(CultureInfo.InvariantCulture, $"{count} {one}{(count == 1 ? "" : "s")}");
}

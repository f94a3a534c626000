using System.Globalization;

namespace PeerPigeon.Cli.Output;

/// <summary>A number with its thing, for people.</summary>
internal static class Counted
{
    /// <summary><c>1 error</c>, <c>2 errors</c>.</summary>
    /// <param name="count">How many.</param>
    /// <param name="one">The thing in the singular; its plural ends in s.</param>
    public static string Of(long count, string one) => string.Create(CultureInfo.InvariantCulture, $"{count} {one}{(count == 1 ? "" : "s")}");
}

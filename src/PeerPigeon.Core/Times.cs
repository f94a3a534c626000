namespace PeerPigeon.Core;

/// <summary>The minimum and maximum of two times.</summary>
internal static class Times
{
    public static DateTimeOffset Earlier(DateTimeOffset left, DateTimeOffset right) => left < right ? left : right;

    public static DateTimeOffset Later(DateTimeOffset left, DateTimeOffset right) => left > right ? left : right;
}

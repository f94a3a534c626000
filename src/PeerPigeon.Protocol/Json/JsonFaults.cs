namespace PeerPigeon.Protocol;

/// <summary>Converts a <see cref="JsonScanner"/> error into a <see cref="Rejection"/>.</summary>
internal static class JsonFaults
{
    public static Rejection Describe(JsonScanner scanner, int maxDepth) => scanner.Fault == RejectReason.TooDeep
        ? new(RejectReason.TooDeep, $"nested deeper than {maxDepth} levels at byte {scanner.Position}")
        : new(RejectReason.NotJson, $"not JSON at byte {scanner.Position}");
}

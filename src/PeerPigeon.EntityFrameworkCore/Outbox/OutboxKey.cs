namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The deduplication key of a row. Unlike an application's key, it is unique among all senders.</summary>
internal static class OutboxKey
{
    private const string Prefix = "outbox/";

    public static string Of(Guid id) => $"{Prefix}{id:D}";

    /// <summary>The key in the sender's queue. With that of the failed message, the mesh might take a retry for a repetition.</summary>
    public static string OfCopy(OutboxMessage row) => FormattableString.Invariant($"{Of(row.Id)}/{row.Retries}");

    public static bool Matches(string key) => TryParse(key, out _);

    public static bool TryParse(string key, out Guid id)
    {
        id = default;
        return key.StartsWith(Prefix, StringComparison.Ordinal) && Guid.TryParseExact(key.AsSpan(Prefix.Length), "D", out id);
    }
}

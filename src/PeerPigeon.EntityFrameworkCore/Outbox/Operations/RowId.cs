using System.Globalization;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The id by which the mesh's queue shows a row, or one subscriber's part of it.</summary>
/// <param name="Sequence">Finds the row, and continues a list.</param>
/// <param name="Check">The start of the row's id, because a restored database reuses sequence numbers.</param>
/// <param name="Lane">The start of the part's <see cref="DeliveryRow.Lane"/>; null for the whole row.</param>
internal sealed record RowId(long Sequence, string Check, string? Lane)
{
    public static RowId Of(long sequence, Guid id, DeliveryRow? part = null) => new(sequence, Shorten(id), part is null ? null : Shorten(part.Lane));

    /// <summary>Begins the ids of one context's outbox. A mesh can have several.</summary>
    public static string PrefixOf(Type context) => $"outbox{Tables.Hash(context.ToString()):N}"[..10] + "-";

    /// <returns>Null if it is malformed, or belongs to another outbox.</returns>
    public static RowId? Parse(string text, string prefix)
    {
        string[] fields = text.StartsWith(prefix, StringComparison.Ordinal) ? text[prefix.Length..].Split('-') : [];
        return fields.Length is 2 or 3 && long.TryParse(fields[0], NumberStyles.None, CultureInfo.InvariantCulture, out long sequence)
            ? new(sequence, fields[1], fields.ElementAtOrDefault(2))
            : null;
    }

    public bool IsAfter(RowId? other) =>
        other is null || Sequence > other.Sequence || (Sequence == other.Sequence && string.CompareOrdinal(Lane, other.Lane) > 0);

    public string Format(string prefix) => FormattableString.Invariant($"{prefix}{Sequence}-{Check}{(Lane is null ? "" : "-")}{Lane}");

    private static string Shorten(Guid id) => $"{id:N}"[..8];
}

using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>The schema of a PeerPigeon SQLite file.</summary>
/// <param name="ApplicationId">Identifies the file type.</param>
/// <param name="Content">What the file holds, for messages.</param>
/// <param name="Statements">The statements that create the tables.</param>
internal sealed record SqliteLayout(int ApplicationId, int Version, string Content, params IReadOnlyList<string> Statements)
{
    /// <summary>The version that a file gets with the first row that needs it. Until then, earlier releases can open the file.</summary>
    public int ExtendedVersion { get; init; } = Version;

    /// <summary>All tables with data, including those of earlier layouts. A <see cref="Salvage"/> copies only these.</summary>
    public required IReadOnlyList<SqliteTable> Tables { get; init; }

    /// <summary>Moves any rows of an earlier layout into the new tables. It runs at every start, so that it resumes after a crash.</summary>
    public Action<SqliteConnection>? Migrate { get; init; }

    /// <summary>Whether a new file is prepared for a <see cref="FileShrinker"/>.</summary>
    public bool Shrinks { get; init; }
}

/// <summary>A table of a <see cref="SqliteLayout"/>.</summary>
/// <param name="Columns">The names of all its columns in their order, separated by a comma and a space.</param>
/// <param name="IsValid">Whether values that were found in a damaged file are an intact row of this table.</param>
internal sealed record SqliteTable(string Name, string Columns, Func<object?[], bool> IsValid)
{
    public bool HasRowid { get; init; } = true;

    /// <summary>Whether a file with this table has the <see cref="SqliteLayout.ExtendedVersion"/>.</summary>
    public bool IsExtension { get; init; }

    /// <summary>Splits a salvaged row into its entries, because an older version of a segment may overlap a newer one.</summary>
    public Func<object?[], IEnumerable<object?[]>> Unpack { get; init; } = static row => [row];

    /// <summary>Creates the table if it is missing; null if every file of the layout has it.</summary>
    public string? CreateOnDemand { get; init; }
}

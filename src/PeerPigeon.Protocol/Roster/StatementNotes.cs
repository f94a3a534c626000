namespace PeerPigeon.Protocol;

/// <summary>
/// Notes in fields of a statement that do not affect members or rights (docs/internals/protocol.md).
/// </summary>
internal static class StatementNotes
{
    /// <summary>The text of a removal that is part of a replacement.</summary>
    public const string Replaced = "replaced";

    /// <summary>The text of a withdrawal that decides on the stored messages of its subject, which is a removed member.</summary>
    public const string Release = "release", Discard = "discard", Hold = "hold";

    /// <summary>The text of a withdrawal that ends the report of a void statement.</summary>
    public const string Dismiss = "dismiss";

    /// <summary>The name of a policy that an operator has set. Those of version 0.4.0 have none.</summary>
    public const string Chosen = "chosen";

    /// <summary>The name of a policy that an admin has signed by itself, because of concurrent ones.</summary>
    public const string Intersection = "intersection";

    /// <summary>The first line of a withdrawal's text whose further lines are the network's hubs, or the names of its servers.</summary>
    public const string Hubs = "hubs", Servers = "servers";

    /// <summary><see cref="Hubs"/> or <see cref="Servers"/> if a statement has such a list; otherwise null.</summary>
    public static string? ListOf(RosterStatement statement) =>
        statement.Kind == StatementKind.Withdraw && statement.Text.Split('\n', 2)[0] is (Hubs or Servers) and var list ? list : null;

    public static IEnumerable<string> EntriesOf(RosterStatement? statement) => statement?.Text.Split('\n').Skip(1) ?? [];
}

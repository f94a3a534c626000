namespace PeerPigeon.Protocol;

/// <summary>Notes in fields of a statement that do not affect members or rights, and that version 0.4.0 ignores (docs/protocol.md).</summary>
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
}

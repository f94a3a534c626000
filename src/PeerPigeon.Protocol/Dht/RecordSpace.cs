namespace PeerPigeon.Protocol;

/// <summary>The storage space label of a DHT record, with the names used by PeerPigeon 1.1.3.</summary>
/// <remarks>
/// The label provides no protection, because 1.1.3 puts it on keys that any peer can write. The key determines write access: see
/// <see cref="DhtKey"/>.
/// </remarks>
public enum RecordSpace
{
    /// <summary>The record has no <c>space</c> field.</summary>
    None,

    /// <summary><c>private</c></summary>
    Private,

    /// <summary><c>public</c></summary>
    Public,

    /// <summary><c>frozen</c></summary>
    Frozen,
}

/// <summary>The names of <see cref="RecordSpace"/> on the wire.</summary>
internal static class RecordSpaces
{
    public static string? NameOf(RecordSpace space) => space switch
    {
        RecordSpace.Private => "private",
        RecordSpace.Public => "public",
        RecordSpace.Frozen => "frozen",
        _ => null,
    };

    public static RecordSpace Find(string? name) => name switch
    {
        "private" => RecordSpace.Private,
        "public" => RecordSpace.Public,
        "frozen" => RecordSpace.Frozen,
        _ => RecordSpace.None,
    };
}

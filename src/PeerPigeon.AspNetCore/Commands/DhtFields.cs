using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the optional fields of the DHT commands into options.</summary>
internal static class DhtFields
{
    private const long MaxSeconds = 86_400;

    /// <summary>
    /// <c>space</c> (private, public, frozen), <c>owned</c>, <c>ttl</c> (seconds), <c>homeOnly</c>, <c>inGlobal</c>, <c>readers</c> (peer ids).
    /// </summary>
    public static DhtPutOptions PutOptions(CommandFields fields) => new()
    {
        Space = fields.OptionalText("space") switch
        {
            null => RecordSpace.None,
            "private" => RecordSpace.Private,
            "public" => RecordSpace.Public,
            "frozen" => RecordSpace.Frozen,
            string other => throw new MeshException(
                MeshErrors.BadCommand, $"'space' is '{Printable.Brief(other)}'; it must be private, public or frozen"),
        },
        Owned = fields.OptionalFlag("owned"),
        TimeToLive = fields.OptionalNumber("ttl", 1, MaxSeconds) is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
        HomeOnly = fields.OptionalFlag("homeOnly"),
        InGlobal = fields.OptionalFlag("inGlobal"),
        Readers = ReadersOf(fields),
    };

    /// <summary><c>owner</c> (a peer id), <c>frozen</c>, <c>homeOnly</c>, <c>inGlobal</c>.</summary>
    public static DhtGetOptions GetOptions(CommandFields fields) => new()
    {
        Owner = fields.OptionalPeer("owner"),
        Frozen = fields.OptionalFlag("frozen"),
        HomeOnly = fields.OptionalFlag("homeOnly"),
        InGlobal = fields.OptionalFlag("inGlobal"),
    };

    /// <summary>
    /// Like <see cref="GetOptions"/>, but <c>owned</c> and <c>space</c> select this peer's record as they do for a write. Ignoring them would delete
    /// the plain record of the same name.
    /// </summary>
    public static DhtGetOptions DeleteOptions(CommandFields fields, string key, PeerId self)
    {
        DhtGetOptions options = GetOptions(fields);
        if (options.Owner is not null || (DhtKey.TryName(NetworkName.Global, key, out DhtKey? parsed, out _) && parsed.IsOwned))
            return options;
        string? space = fields.OptionalText("space");
        return fields.OptionalFlag("owned") || space is "private" or "frozen"
            ? options with { Owner = self, Frozen = options.Frozen || space == "frozen" }
            : options;
    }

    // An empty list of readers is an error, so that a record meant for some peers does not become readable by all.
    private static ImmutableArray<PeerId> ReadersOf(CommandFields fields) =>
        fields.OptionalTexts("readers") is not { } readers
        ? []
        : [.. (readers.Length == 0 ? [""] : readers).Select(text => fields.FindPeer(text)
            ?? throw new MeshException(
                MeshErrors.BadPeerId,
                $"'readers' names '{Printable.Brief(text)}', which is not a member's name; a peer id has {PeerId.TextLength} hexadecimal characters"))];
}

using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Documents;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the optional fields of the document commands into options.</summary>
internal static class DocumentFields
{
    /// <summary>The maximum number of documents on one page.</summary>
    public const int MaxLimit = 1000;

    /// <summary>The maximum number of copies to wait for.</summary>
    public const int MaxCopies = 1000;

    /// <summary>The default and maximum wait for copies. The command line waits no longer than that for a response.</summary>
    public const int TimeoutSeconds = 30, MaxTimeoutSeconds = 60;

    /// <summary>The longest time to live: 100 years.</summary>
    public const long MaxTtlSeconds = 36_500L * 24 * 60 * 60;

    /// <summary>The values of <c>space</c>.</summary>
    public static IReadOnlyList<string> Spaces { get; } = ["private", "public", "shared", "frozen"];

    /// <summary><c>space</c>, <c>ifVersion</c>, <c>ttl</c> (seconds), <c>asOf</c>.</summary>
    public static StoreOptions StoreOptions(CommandFields fields) => new()
    {
        Space = SpaceOf(fields),
        IfVersion = fields.OptionalText("ifVersion"),
        TimeToLive = fields.OptionalNumber("ttl", 1, MaxTtlSeconds) is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
        AsOf = AsOf(fields),
    };

    /// <summary><c>asOf</c> (milliseconds since 1970).</summary>
    public static long? AsOf(CommandFields fields) => fields.OptionalNumber("asOf", 1, (1L << 53) - 1);

    /// <summary>The storage of the field <c>bucket</c>.</summary>
    public static IMeshStorage Bucket(IMeshStorage home, CommandFields fields) =>
        fields.OptionalText("bucket") is { } name ? home.Bucket(name) : home;

    public static bool IsDefault(CommandFields fields) => fields.OptionalFlag("default");

    /// <summary>Writes a document, or supplies a default if the fields ask for that.</summary>
    public static Task<Document> StoreAsync(
        IMeshStorage storage, string name, JToken value, StoreOptions options, CommandFields fields, CancellationToken stop) =>
        !IsDefault(fields) ? storage.StoreAsync(name, value, options, stop)
        : options.IfVersion is null ? storage.StoreDefaultAsync(name, value, options, stop)
        : throw new MeshException(MeshErrors.BadCommand, "a default is written only if the document is absent, so it takes no version; omit one of them");

    /// <summary>Fails before a subscription is confirmed, if the peer does not keep the bucket.</summary>
    public static Task RequireKeptAsync(IMeshStorage storage, CancellationToken stop) =>
        storage is StorageCalls calls ? calls.RequireKeptAsync(stop) : Task.CompletedTask;

    /// <summary><c>timeout</c> (seconds).</summary>
    public static TimeSpan Timeout(CommandFields fields) => TimeSpan.FromSeconds(fields.OptionalNumber("timeout", 1, MaxTimeoutSeconds) ?? TimeoutSeconds);

    /// <summary><c>owner</c> (a peer id), <c>space</c>, <c>ifVersion</c>.</summary>
    public static DocumentOptions Options(CommandFields fields) => new()
    {
        Owner = fields.OptionalPeer("owner"),
        Space = SpaceOf(fields),
        IfVersion = fields.OptionalText("ifVersion"),
    };

    /// <summary><c>prefix</c>, <c>owner</c> (a peer id), <c>space</c>, <c>after</c>, <c>limit</c>.</summary>
    public static DocumentQuery Query(CommandFields fields)
    {
        DocumentQuery all = new();
        return new()
        {
            Prefix = fields.OptionalText("prefix") ?? all.Prefix,
            Owner = fields.OptionalPeer("owner"),
            Space = SpaceOf(fields),
            After = fields.OptionalText("after"),
            Limit = (int)(fields.OptionalNumber("limit", 1, MaxLimit) ?? all.Limit),
        };
    }

    /// <summary>The error for a missing document.</summary>
    public static MeshException NotFound(string name) =>
        new(MeshErrors.NotFound, $"no document '{Printable.Brief(name)}'; to read another peer's document, specify its owner");

    private static DocumentSpace? SpaceOf(CommandFields fields) => fields.OptionalText("space") switch
    {
        null => null,
        "private" => DocumentSpace.Private,
        "public" => DocumentSpace.Public,
        "shared" => DocumentSpace.Shared,
        "frozen" => DocumentSpace.Frozen,
        string other => throw new MeshException(
            MeshErrors.BadCommand, $"'space' is '{Printable.Brief(other)}'; it must be private, public, shared or frozen"),
    };
}

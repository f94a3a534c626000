using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>A message of the document sync protocol, in which two members compare hashes and exchange missing entries.</summary>
/// <remarks>The steps are in docs/internals/protocol.md. Numbers are unsigned, of 64 bits, big-endian, one after another in base64url.</remarks>
/// <param name="Step">The protocol step.</param>
/// <param name="Places">The indexes of the ranges to split.</param>
/// <param name="Numbers">Hashes, or the numbers of entries.</param>
/// <param name="Entries">Entries.</param>
internal sealed record DocumentMessage(
    DocumentStep Step, ImmutableArray<int> Places, ImmutableArray<ulong> Numbers, ImmutableArray<RawJson> Entries)
{
    /// <summary>Numbers in one message at most.</summary>
    public const int MaxNumbers = 4096;

    /// <summary>Entries in one message at most.</summary>
    public const int MaxEntries = 256;

    private const int MaxPlaces = 4096, MaxPeers = 128;

    // The levels around an entry: the frame, its content, this message and its list.
    private const int UnicastDepth = 4;

    private static readonly JsonFieldNames Names = new(
        "step", "places", "numbers", "entries", "without", "now", "forgotten", "settled", "request", "bucket", "session",
        "position", "versions", "epoch", "interest", "limit", "room", "answered", "peers", "eager", "partial", "queues", "pending",
        "bucketName", "packed");

    private static readonly string[] Steps =
    [
        "confirm", "confirmed", "buckets", "compare", "compared", "changes", "ack", "fetch", "fetched",
        "close", "find", "found",
    ];

    /// <summary>The first eight bytes of the ids of owners whose entries the comparison leaves out.</summary>
    internal ImmutableArray<ulong> Without { get; init; } = [];

    /// <summary>The sender's clock, in milliseconds since 1970.</summary>
    internal long? Now { get; init; }

    /// <summary>The time of the latest deletion that the sender has purged.</summary>
    internal long? Forgotten { get; init; }

    /// <summary>The id of the bucket; 0 for the default one.</summary>
    internal ulong Bucket { get; init; }

    /// <summary>Pairs an answer with its request.</summary>
    internal int? Request { get; init; }

    /// <summary>
    /// In a comparison: whether the sender has itself synchronized. With an acknowledgement: whether it has nothing left to fetch. With a
    /// confirmation: whether it stores to disk.
    /// </summary>
    internal bool IsSettled { get; init; }

    /// <summary>Identifies one comparison between partners, and the changes that follow it.</summary>
    internal int? Session { get; init; }

    /// <summary>A position in the change log. Changes without one end the session.</summary>
    internal long? Position { get; init; }

    /// <summary>The versions that are offered or requested.</summary>
    internal ImmutableArray<VersionNotice> Versions { get; init; } = [];

    /// <summary>Changes when the sender has lost its state for the receiver, or in a confirmation, a version.</summary>
    internal int? Epoch { get; init; }

    /// <summary>In a request that opens or probes a session: how soon the sender wants to be notified of changes, from 0 to 2.</summary>
    internal int? Interest { get; init; }

    /// <summary>The number of versions that the answer may list.</summary>
    internal int? Limit { get; init; }

    /// <summary>The free bytes of a full store.</summary>
    internal long? Room { get; init; }

    /// <summary>How many of the request's ranges or versions the answer covers.</summary>
    internal int? Answered { get; init; }

    /// <summary>An owner, or an owner's custodians.</summary>
    internal ImmutableArray<PeerId> Peers { get; init; } = [];

    /// <summary>Whether small entries are from now on sent without asking; null for no change.</summary>
    internal bool? IsEager { get; init; }

    /// <summary>Whether the sender refuses entries, because it is full or blocks an owner.</summary>
    internal bool IsPartial { get; init; }

    /// <summary>In a managed network, the name of the bucket if the sender knows it. The policy's rules refer to names.</summary>
    internal string? BucketName { get; init; }

    /// <summary>Whether the sender holds only durable messages.</summary>
    internal bool IsQueuesOnly { get; init; }

    /// <summary>Whether it concerns versions that still have to be passed on.</summary>
    internal bool HasPending { get; init; }

    /// <summary>In a fetch: the answer may contain packed values. In that answer: it may do so.</summary>
    internal bool IsPacked { get; init; }

    /// <summary>Whether earlier attempts went unanswered, so that the router should search for a route. It is not encoded.</summary>
    internal bool NeedsSearch { get; init; }

    /// <summary>The JSON form.</summary>
    public RawJson Encode()
    {
        var output = new JsonOutput(1024);
        output.Open('{');
        output.Text("step"u8, Steps[(int)Step]);
        if (!Places.IsEmpty)
            output.Integers("places"u8, Places);
        if (!Numbers.IsEmpty)
            output.Text("numbers"u8, Write(Numbers));
        if (!Entries.IsEmpty)
            output.Values("entries"u8, ImmutableArray.CreateRange(Entries, Quote));
        if (!Without.IsEmpty)
            output.Text("without"u8, Write(Without));
        output.Integer("now"u8, Now);
        output.Integer("forgotten"u8, Forgotten);
        output.Integer("request"u8, Request);
        output.Integer("bucket"u8, Bucket == 0 ? null : (long)Bucket);
        output.Boolean("settled"u8, IsSettled ? true : null);
        output.Integer("session"u8, Session);
        output.Integer("position"u8, Position);
        output.Text("versions"u8, Versions.IsEmpty ? null : VersionNotice.Write(Versions));
        output.Integer("epoch"u8, Epoch);
        output.Integer("interest"u8, Interest);
        output.Integer("limit"u8, Limit);
        output.Integer("room"u8, Room);
        output.Integer("answered"u8, Answered);
        if (!Peers.IsEmpty)
            output.Peers("peers"u8, Peers);
        output.Boolean("eager"u8, IsEager);
        output.Boolean("partial"u8, IsPartial ? true : null);
        output.Boolean("queues"u8, IsQueuesOnly ? true : null);
        output.Boolean("pending"u8, HasPending ? true : null);
        output.Text("bucketName"u8, BucketName);
        output.Boolean("packed"u8, IsPacked ? true : null);
        output.Close('}');
        return new(output.ToArray());
    }

    /// <summary>Parses a message. The receiver validates the entries.</summary>
    public static bool TryRead(RawJson json, [NotNullWhen(true)] out DocumentMessage? message, out Rejection rejection)
    {
        message = null;
        if (json.Kind != RawJsonKind.Object)
        {
            rejection = new(RejectReason.WrongType, "a document message must be an object");
            return false;
        }

        var fields = new JsonFieldReader(json, Names, stackalloc JsonSlice[Names.Count]);
        int step = Array.IndexOf(Steps, fields.NonEmptyText("step", ProtocolLimits.MaxNameLength));
        ImmutableArray<int> places = fields.Indices("places", MaxPlaces);
        ImmutableArray<ulong> numbers = [], without = [];
        if (step < 0 || !TryReadNumbers(fields.Raw("numbers"), out numbers) || !TryReadNumbers(fields.Raw("without"), out without))
            fields.Refuse(RejectReason.BadValue, "the step is unknown, or numbers is not a base64url list of 64-bit integers");
        if (!VersionNotice.TryRead(fields.Raw("versions"), out ImmutableArray<VersionNotice> versions))
            fields.Refuse(RejectReason.BadValue, $"versions is not a base64url list of at most {VersionNotice.MaxCount} notices");
        ImmutableArray<RawJson> entries = fields.Values("entries", MaxEntries);
        message = new((DocumentStep)step, places, numbers, ImmutableArray.CreateRange(entries, Unquote))
        {
            Without = without, Now = fields.OptionalInteger("now"),
            Forgotten = fields.OptionalInteger("forgotten"),
            IsSettled = fields.IsTrue("settled"), Request = fields.OptionalInt("request"),
            Bucket = (ulong)(fields.OptionalInteger("bucket", 1, (long)AnnouncedBuckets.MaxId) ?? 0), Session = fields.OptionalInt("session"),
            Position = fields.OptionalInteger("position", 0), Versions = versions, Epoch = fields.OptionalInt("epoch"),
            Interest = fields.OptionalInt("interest", 0, 2), Limit = fields.OptionalInt("limit"), Room = fields.OptionalInteger("room", 0),
            Answered = fields.OptionalInt("answered"), Peers = fields.Peers("peers", MaxPeers), IsEager = fields.OptionalBoolean("eager"),
            IsPartial = fields.IsTrue("partial"), IsQueuesOnly = fields.IsTrue("queues"), HasPending = fields.IsTrue("pending"),
            BucketName = fields.OptionalText("bucketName", ProtocolLimits.MaxNameLength), IsPacked = fields.IsTrue("packed"),
        };
        return fields.Done(ref message, out rejection);
    }

    /// <summary>Whether an entry stays within a frame's nesting limit in a message to one member. The deepest values do not.</summary>
    internal static bool IsShallow(RawJson entry) =>
        new JsonScanner(entry.Utf8.Span, ProtocolLimits.Default.MaxDepth - UnicastDepth).TryValue(depth: 0, out _);

    private static RawJson Quote(RawJson entry) => IsShallow(entry) ? entry : RawJson.FromString(entry.ToString());

    private static RawJson Unquote(RawJson entry) =>
        entry.TryGetString(out string? text) && RawJson.TryParse(Encoding.UTF8.GetBytes(text), ProtocolLimits.Default, out RawJson parsed, out _)
            ? parsed
            : entry;

    private static string Write(ImmutableArray<ulong> numbers)
    {
        byte[] bytes = new byte[numbers.Length * sizeof(ulong)];
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), numbers[i]);
        return Base64Url.EncodeToString(bytes);
    }

    private static bool TryReadNumbers(RawJson json, out ImmutableArray<ulong> numbers)
    {
        numbers = [];
        if (json.IsAbsent)
            return true;
        if (!json.TryGetString(out string? text) || text.Length > MaxNumbers * 11 || !Base64Url.IsValid(text))
            return false;
        byte[] bytes = Base64Url.DecodeFromChars(text);
        if (bytes.Length % sizeof(ulong) != 0 || bytes.Length > MaxNumbers * sizeof(ulong))
            return false;
        ImmutableArray<ulong>.Builder read = ImmutableArray.CreateBuilder<ulong>(bytes.Length / sizeof(ulong));
        for (var i = 0; i < bytes.Length; i += sizeof(ulong))
            read.Add(BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(i)));
        numbers = read.DrainToImmutable();
        return true;
    }
}

/// <summary>A step of the document sync protocol.</summary>
internal enum DocumentStep
{
    /// <summary>Asks which of some entries are on the other's disk.</summary>
    Confirm,

    /// <summary>The reply to <see cref="Confirm"/>: the entries that are on disk.</summary>
    Confirmed,

    /// <summary>The ids of the sender's buckets, between members that keep all buckets.</summary>
    Buckets,

    /// <summary>Hashes of ranges of entries. The first one opens a session between partners.</summary>
    Compare,

    /// <summary>The versions in the small ranges that differ, and the large ones to split.</summary>
    Compared,

    /// <summary>The next versions in the change log, or small entries themselves.</summary>
    Changes,

    /// <summary>The sender has fetched what it wants of some changes.</summary>
    Ack,

    /// <summary>Requests versions.</summary>
    Fetch,

    /// <summary>Those entries, or the ones that have replaced them.</summary>
    Fetched,

    /// <summary>Ends a session.</summary>
    Close,

    /// <summary>Asks whether a private document exists.</summary>
    Find,

    /// <summary>The reply to <see cref="Find"/>.</summary>
    Found,
}

using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>A message of the document sync protocol, in which two members compare hash trees and exchange missing entries.</summary>
/// <remarks>
/// <code>
/// {"step":"branches","places":[3],"numbers":"…"}          -> "leaves"
/// {"step":"leaves","places":[3,9],"numbers":"…"}          -> "versions", or nothing if no branch differs
/// {"step":"versions","places":[200],"numbers":"…"}        -> "entries"
/// {"step":"entries","entries":[{…}],"numbers":"…"}        -> "entries" without "numbers"
/// </code>
/// Numbers are unsigned, of 64 bits, big-endian, one after another in base64url.
/// </remarks>
/// <param name="Step">The protocol step.</param>
/// <param name="Places">The branch to begin with; branches that differ; or leaves that are compared.</param>
/// <param name="Numbers">Hashes; or the number and the version of each entry; or the numbers of entries that are wanted.</param>
/// <param name="Entries">Entries.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DocumentMessage(
    DocumentStep Step, ImmutableArray<int> Places, ImmutableArray<ulong> Numbers, ImmutableArray<RawJson> Entries)
{
    /// <summary>Numbers in one message at most.</summary>
    public const int MaxNumbers = 4096;

    /// <summary>Entries in one message at most.</summary>
    public const int MaxEntries = 256;

    private const int MaxPlaces = 4096;

    private static readonly JsonFieldNames Names =
        new("step", "places", "numbers", "entries", "causal", "more", "without", "now", "settled", "request", "bucket");

    private static readonly string[] Steps = ["branches", "leaves", "versions", "entries", "confirm", "confirmed", "buckets"];

    /// <summary>Whether it is about entries with causality, between members that declare <see cref="Capabilities.CausalDocuments"/>.</summary>
    internal bool IsCausal { get; init; }

    /// <summary>In gossip: entries of kinds that version 0.2.0 would count as malformed.</summary>
    internal ImmutableArray<RawJson> More { get; init; } = [];

    /// <summary>The first eight bytes of the ids of owners whose entries the comparison leaves out.</summary>
    internal ImmutableArray<ulong> Without { get; init; } = [];

    /// <summary>The sender's clock, in milliseconds since 1970.</summary>
    internal long? Now { get; init; }

    /// <summary>The id of the bucket; 0 for the default one.</summary>
    internal ulong Bucket { get; init; }

    /// <summary>Pairs an answer with its request.</summary>
    internal int? Request { get; init; }

    /// <summary>
    /// With <see cref="DocumentStep.Leaves"/>: whether the sender has itself synchronized. With a confirmation: whether it stores to disk.
    /// </summary>
    internal bool IsSettled { get; init; }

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
            output.Values("entries"u8, Entries);
        output.Boolean("causal"u8, IsCausal ? true : null);
        if (!More.IsEmpty)
            output.Values("more"u8, More);
        if (!Without.IsEmpty)
            output.Text("without"u8, Write(Without));
        output.Integer("now"u8, Now);
        output.Integer("request"u8, Request);
        output.Integer("bucket"u8, Bucket == 0 ? null : (long)Bucket);
        output.Boolean("settled"u8, IsSettled ? true : null);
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
        ImmutableArray<RawJson> entries = fields.Values("entries", MaxEntries), more = fields.Values("more", MaxEntries);
        long? now = fields.OptionalInteger("now");
        int? request = fields.OptionalInt("request");
        long? bucket = fields.OptionalInteger("bucket", 1, (long)AnnouncedBuckets.MaxId);
        if (!fields.Done(out rejection))
            return false;
        message = new((DocumentStep)step, places, numbers, entries)
        {
            IsCausal = fields.IsTrue("causal"), More = more, Without = without, Now = now, IsSettled = fields.IsTrue("settled"),
            Request = request, Bucket = (ulong)(bucket ?? 0),
        };
        return true;
    }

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
[EditorBrowsable(EditorBrowsableState.Never)]
public enum DocumentStep
{
    /// <summary>The hashes of all branches.</summary>
    Branches,

    /// <summary>The branches that differ, from the asked one on, and the hashes of the leaves of the first of them.</summary>
    Leaves,

    /// <summary>The numbers and versions of the entries in some leaves.</summary>
    Versions,

    /// <summary>What the other lacks, and which entries are wanted.</summary>
    Entries,

    /// <summary>Asks which of some entries are on the other's disk.</summary>
    Confirm,

    /// <summary>The reply to <see cref="Confirm"/>: the entries that are on disk.</summary>
    Confirmed,

    /// <summary>The ids of the sender's buckets, between members that keep all buckets.</summary>
    Buckets,
}

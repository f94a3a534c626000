using System.Collections.Immutable;
using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>
/// The causal metadata of an entry version: its dot, version vector and expiry (docs/internals/protocol.md, "Causal order"). Version 0.2.0 ignores
/// it.
/// </summary>
/// <param name="Dot">Identifies the write.</param>
/// <param name="Clock">The hybrid logical clock, which orders concurrent writes: milliseconds shifted by <see cref="LogicalBits"/>.</param>
internal sealed record Causality(Dot Dot, long Clock)
{
    public const int LogicalBits = 10, MaxSeen = 64, MaxOrigins = 16;

    public const long MaxClock = JsonNumber.MaxSafeInteger;

    /// <summary>Reserved replicas in <see cref="Seen"/>. That list is signed, so they are too.</summary>
    public const ulong FloorReplica = ulong.MaxValue, OutlivedReplica = 0;

    private static readonly JsonFieldNames Names = new("dot", "clock", "seen", "origins", "since", "provisional", "expires", "sig");

    /// <summary>A version vector of the writes that this one replaces.</summary>
    public ImmutableArray<Dot> Seen { get; init; } = [];

    /// <summary>The creations that it descends from. It is deleted once removals have ended all of them.</summary>
    public ImmutableArray<Dot> Origins { get; init; } = [];

    /// <summary>
    /// The generation (<see cref="DocumentEntry.Life"/>) in which its history began. A tombstone of that or a later generation deletes it.
    /// </summary>
    public long Since { get; init; } = 1;

    /// <summary>Whether it was a create-only write or a default. Both lose to every other write.</summary>
    public bool IsProvisional { get; init; }

    /// <summary>When it expires, in milliseconds since 1970; 0: never.</summary>
    public long Expires { get; init; }

    /// <summary>By the key of <see cref="DocumentEntry.Signature"/>, over <see cref="DocumentEntry.CausalSignedBytes"/>. Unchecked.</summary>
    public string? Signature { get; init; }

    /// <summary>Whether it is a default, which also loses to create-only writes.</summary>
    public bool IsDefault => IsProvisional && Dot.Number == 0;

    /// <summary>The clock up to which it stands for all versions of its entry, because it could not list them; 0 if its lists are complete.</summary>
    public long Floor => NumberOf(FloorReplica);

    /// <summary>Whether it expires before a version that it has replaced.</summary>
    public bool IsOutlived => Expires > 0 && NumberOf(OutlivedReplica) > 0;

    /// <summary>Whether it lists that write as replaced.</summary>
    public bool HasSeen(Dot write) => Seen.Any(seen => seen.Replica == write.Replica && seen.Number >= write.Number);

    /// <summary>Everything but the signature, as the signature covers it.</summary>
    public string SignedText() => string.Create(
        CultureInfo.InvariantCulture, $"{Dot} {Clock} {string.Join(',', Seen)} {string.Join(',', Origins)} {Since} {(IsProvisional ? 1 : 0)} {Expires}");

    public RawJson Encode()
    {
        var output = new JsonOutput(256);
        output.Open('{');
        output.Text("dot"u8, Dot.ToString());
        output.Integer("clock"u8, Clock);
        if (!Seen.IsEmpty)
            output.Texts("seen"u8, [.. Seen.Select(dot => dot.ToString())]);
        if (!Origins.IsEmpty)
            output.Texts("origins"u8, [.. Origins.Select(dot => dot.ToString())]);
        output.Integer("since"u8, Since == 1 ? null : Since);
        output.Boolean("provisional"u8, IsProvisional ? true : null);
        output.Integer("expires"u8, Expires == 0 ? null : Expires);
        output.Text("sig"u8, Signature);
        output.Close('}');
        return new(output.ToArray());
    }

    /// <returns>Null if it is malformed.</returns>
    public static Causality? Read(RawJson json)
    {
        if (json.Kind != RawJsonKind.Object)
            return null;
        var fields = new JsonFieldReader(json, Names, stackalloc JsonSlice[Names.Count]);
        if (!Dot.TryParse(fields.Text("dot", ProtocolLimits.MaxNameLength), out Dot dot))
            return null;
        var read = new Causality(dot, fields.Integer("clock", 0))
        {
            Seen = ReadDots(ref fields, "seen", MaxSeen),
            Origins = ReadDots(ref fields, "origins", MaxOrigins),
            Since = fields.OptionalInteger("since", 1) ?? 1,
            IsProvisional = fields.IsTrue("provisional"),
            Expires = fields.OptionalInteger("expires", 1) ?? 0,
            Signature = fields.OptionalText("sig", ProtocolLimits.MaxKeyLength),
        };
        return fields.Done(out _) ? read : null;
    }

    private long NumberOf(ulong replica) => Seen.FirstOrDefault(seen => seen.Replica == replica).Number;

    private static ImmutableArray<Dot> ReadDots(ref JsonFieldReader fields, string name, int most)
    {
        ImmutableArray<Dot>.Builder dots = ImmutableArray.CreateBuilder<Dot>();
        foreach (string text in fields.Texts(name, most, ProtocolLimits.MaxNameLength))
        {
            if (Dot.TryParse(text, out Dot dot))
                dots.Add(dot);
            else
                fields.Refuse(RejectReason.BadValue, $"{name} must contain only dots");
        }

        return dots.DrainToImmutable();
    }
}

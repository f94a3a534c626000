using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>The kind of a roster statement. A kind from a later version only continues the chain.</summary>
internal enum StatementKind
{
    /// <summary>Makes the subject a member with these roles, or changes its roles.</summary>
    Admit,

    /// <summary>Changes the roles of an admin, and revokes its authority.</summary>
    Demote,

    Remove,
    Policy,
    Invite,
    Withdraw,
}

/// <summary>One signed entry of a managed network's roster (docs/internals/protocol.md, "Managed networks").</summary>
internal sealed record RosterStatement(StatementKind Kind)
{
    public const int SignatureBytes = 64, MaxBytes = AccessPolicy.MaxBytes + 8192;

    private const int MaxKeyBytes = 128;
    private const long MaxTime = 253_402_300_799_999;

    /// <summary>The statement that made the author an admin; null if the author is the recovery key.</summary>
    public StatementId? Grant { get; init; }

    /// <summary>The public recovery key if that is the author, and otherwise empty.</summary>
    public ReadOnlyMemory<byte> RootKey { get; init; }

    /// <summary>The latest statements that the author knew.</summary>
    public ImmutableArray<StatementId> Parents { get; init; } = [];

    /// <summary>The author's clock, in Unix milliseconds. It is only shown.</summary>
    public long Time { get; init; }

    /// <summary>The member that is admitted, demoted or removed.</summary>
    public PeerId Subject { get; init; }

    public ReadOnlyMemory<byte> SubjectKey { get; init; }

    public string Name { get; init; } = "";

    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>The invitation that is used or withdrawn. In a removal by the recovery key, the last statement that stays valid.</summary>
    public StatementId? Reference { get; init; }

    /// <summary>When an invitation ends, in Unix milliseconds.</summary>
    public long Expires { get; init; }

    /// <summary>The policy as JSON; empty for none.</summary>
    public string Text { get; init; } = "";

    /// <summary>Keeps equal statements apart.</summary>
    public ulong Nonce { get; init; }

    /// <summary>The fields, followed by the signature. Empty until it is signed.</summary>
    public ReadOnlyMemory<byte> Encoded { get; private init; }

    public StatementId Id { get; private init; }

    public ReadOnlySpan<byte> Signature => Encoded.Span[^SignatureBytes..];

    public bool SetsRoles => Kind is StatementKind.Admit or StatementKind.Demote;

    public bool IsGrant => Kind == StatementKind.Admit && Roles.Contains(RosterNames.Admin);

    public bool IsRevocation => Kind is StatementKind.Demote or StatementKind.Remove;

    public string SubjectKeyText => Base64Url.EncodeToString(SubjectKey.Span);

    /// <returns>Null if it is malformed. The signature is not checked.</returns>
    public static RosterStatement? Read(ReadOnlyMemory<byte> encoded)
    {
        if (encoded.Length is <= SignatureBytes or > MaxBytes)
            return null;
        var fields = new BinaryFieldReader(encoded[..^SignatureBytes]);
        RosterStatement statement = new((StatementKind)fields.ReadNumber(byte.MaxValue))
        {
            Grant = fields.ReadFlag() ? StatementId.Read(ref fields) : null, RootKey = fields.ReadBytes(fields.ReadNumber(MaxKeyBytes)),
            Parents = StatementId.ReadList(ref fields), Time = fields.ReadNumber(MaxTime),
            Subject = fields.ReadFlag() ? fields.ReadPeer() : default, SubjectKey = fields.ReadBytes(fields.ReadNumber(MaxKeyBytes)),
            Name = fields.ReadText(RosterNames.MaxBytes), Roles = ReadRoles(ref fields),
            Reference = fields.ReadFlag() ? StatementId.Read(ref fields) : null, Expires = fields.ReadNumber(MaxTime),
            Text = fields.ReadText(AccessPolicy.MaxBytes), Nonce = fields.ReadFixed(),
            Encoded = encoded, Id = StatementId.Of(encoded.Span[..^SignatureBytes]),
        };
        return !fields.HasFailed && statement.IsWellFormed() ? statement : null;
    }

    /// <summary>The bytes that the author signs. They name the network, so that a statement is valid in no other.</summary>
    public byte[] SignedBytes(PeerId root) => SignedBytes(root, Id);

    public RosterStatement Sign(PeerId root, Func<byte[], byte[]> sign)
    {
        var output = new ArrayBufferWriter<byte>();
        output.WriteNumber((long)Kind);
        output.WriteFlag(Grant is not null);
        Grant?.Write(output);
        output.WriteBlock(RootKey.Span);
        StatementId.Write(output, Parents);
        output.WriteNumber(Math.Min(Time, MaxTime));
        output.WriteFlag(Subject != default);
        if (Subject != default)
            output.WritePeer(Subject);
        output.WriteBlock(SubjectKey.Span);
        output.WriteText(Name);
        output.WriteNumber(Roles.Length);
        foreach (string role in Roles)
            output.WriteText(role);
        output.WriteFlag(Reference is not null);
        Reference?.Write(output);
        output.WriteNumber(Math.Min(Expires, MaxTime));
        output.WriteText(Text);
        output.WriteFixed(Nonce);
        output.Write(sign(SignedBytes(root, StatementId.Of(output.WrittenSpan))));
        return Read(output.WrittenSpan.ToArray()) ?? throw new InvalidOperationException($"the {Kind} statement is malformed");
    }

    private static byte[] SignedBytes(PeerId root, StatementId id) => RosterSigning.Bytes("statement", root, id.ToBytes());

    private static ImmutableArray<string> ReadRoles(ref BinaryFieldReader fields)
    {
        string[] roles = new string[fields.ReadNumber(RosterNames.MaxRoles)];
        for (var i = 0; i < roles.Length; i++)
            roles[i] = fields.ReadText(RosterNames.MaxBytes);
        return [.. roles];
    }

    private bool IsWellFormed() => Grant is null != RootKey.IsEmpty && Kind switch
    {
        StatementKind.Admit => HasMember && HasNames,
        StatementKind.Demote => HasMember && HasNames && !Roles.Contains(RosterNames.Admin),
        StatementKind.Remove => Subject != default && (Reference is null || Grant is null),
        StatementKind.Invite => HasNames,
        StatementKind.Withdraw => Reference is not null,
        _ => true,
    };

    private bool HasMember => !SubjectKey.IsEmpty && PeerId.FromPublicKey(SubjectKey.Span).SameBytes(Subject);

    private bool HasNames => RosterNames.IsNormal(Name) && Roles.All(RosterNames.IsNormal);
}

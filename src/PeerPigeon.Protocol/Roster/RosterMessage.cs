using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>How a request to redeem an invitation has ended.</summary>
internal enum RedemptionOutcome
{
    Accepted,
    Used,
    Expired,
    Withdrawn,
    NameTaken,
    IdTaken,
    IssuerNotAdmin,
}

/// <summary>A message about the roster, on a link or as a signal: <c>{"roster":BASE64URL}</c>.</summary>
internal abstract record RosterMessage
{
    public const int MaxCredential = 16;

    private const string Field = "roster";
    private const int MaxItems = 4096, MaxDigests = 32;

    private RosterMessage()
    {
    }

    public static bool IsOne(RawJson json) => json.Utf8.Span.StartsWith("{\"roster\":"u8);

    /// <returns>Null if it is malformed.</returns>
    public static RosterMessage? Read(RawJson json)
    {
        var fields = new BinaryFieldReader(json.Base64UrlField(Field));
        RosterMessage? message = fields.ReadNumber() switch
        {
            1 => new Summary(
                StatementId.ReadList(ref fields), ReadDigests(ref fields), fields.ReadFlag(), ReadBlocks(ref fields, MaxCredential),
                fields.ReadBlock()),
            2 => new Batch(ReadBlocks(ref fields, MaxItems), ReadBlocks(ref fields, MaxItems), fields.ReadFlag()),
            3 => new Ready(),
            4 => new Removed(fields.ReadBlock()) { Grants = fields.Remaining.IsEmpty ? [] : ReadBlocks(ref fields, MaxCredential) },
            5 => new Redeem(StatementId.Read(ref fields), fields.ReadText(ProtocolLimits.MaxKeyLength), fields.ReadBlock(), fields.ReadBlock()),
            6 => new Verdict(
                fields.ReadPeer(), (RedemptionOutcome)fields.ReadNumber(byte.MaxValue), fields.ReadText(ProtocolLimits.MaxKeyLength),
                fields.ReadBlock()),
            7 => new Poll(StatementId.ReadList(ref fields), fields.ReadCount()),
            8 => new Seen(fields.ReadCount()),
            9 => new Behind(StatementId.ReadList(ref fields), fields.ReadCount()),
            10 => new Update(fields.ReadText(ProtocolLimits.MaxKeyLength), fields.ReadCount(), fields.ReadBlock()),
            _ => null,
        };
        return fields.HasFailed ? null : message;
    }

    public RawJson ToJson()
    {
        var fields = new ArrayBufferWriter<byte>();
        Write(fields);
        return new((byte[])[.. "{\"roster\":\""u8, .. Base64Url.EncodeToUtf8(fields.WrittenSpan), .. "\"}"u8]);
    }

    private protected abstract void Write(ArrayBufferWriter<byte> output);

    private static ImmutableArray<ReadOnlyMemory<byte>> ReadBlocks(ref BinaryFieldReader fields, int max)
    {
        var blocks = new ReadOnlyMemory<byte>[fields.ReadNumber(max)];
        for (var i = 0; i < blocks.Length; i++)
            blocks[i] = fields.ReadBlock();
        return [.. blocks];
    }

    private static ImmutableArray<(int, ulong)> ReadDigests(ref BinaryFieldReader fields)
    {
        var digests = new (int, ulong)[fields.ReadNumber(MaxDigests)];
        for (var i = 0; i < digests.Length; i++)
            digests[i] = (fields.ReadCount(), fields.ReadFixed());
        return [.. digests];
    }

    private static void Write(ArrayBufferWriter<byte> output, ImmutableArray<ReadOnlyMemory<byte>> blocks)
    {
        output.WriteNumber(blocks.Length);
        foreach (ReadOnlyMemory<byte> block in blocks)
            output.WriteBlock(block.Span);
    }

    /// <summary>A summary of the sender's statements. It is the first message on a link, and acknowledges a batch.</summary>
    /// <param name="Statements">Its latest statements, and earlier ones at growing distances.</param>
    /// <param name="Keys">For some epochs, newest first, a digest of its keys up to that epoch.</param>
    /// <param name="KnowsReceiver">Whether the receiver is a member in the sender's roster.</param>
    /// <param name="Credential">Otherwise the sender's admission, followed by the grants behind it.</param>
    /// <param name="Recovery">The latest statement of the recovery key, apart from the first; empty if there is none.</param>
    public sealed record Summary(
        ImmutableArray<StatementId> Statements, ImmutableArray<(int Epoch, ulong Digest)> Keys, bool KnowsReceiver,
        ImmutableArray<ReadOnlyMemory<byte>> Credential, ReadOnlyMemory<byte> Recovery) : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(1);
            StatementId.Write(output, Statements);
            output.WriteNumber(Keys.Length);
            foreach ((int epoch, ulong digest) in Keys)
            {
                output.WriteNumber(epoch);
                output.WriteFixed(digest);
            }

            output.WriteFlag(KnowsReceiver);
            Write(output, Credential);
            output.WriteBlock(Recovery.Span);
        }
    }

    /// <summary>Statements, each after its parents, and keys. If more are to follow, the sender waits for a <see cref="Summary"/>.</summary>
    public sealed record Batch(ImmutableArray<ReadOnlyMemory<byte>> Statements, ImmutableArray<ReadOnlyMemory<byte>> Keys, bool HasMore)
        : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(2);
            Write(output, Statements);
            Write(output, Keys);
            output.WriteFlag(HasMore);
        }
    }

    /// <summary>The sender has sent all that the receiver lacked, and both are members in its roster. After that, it confirms a batch.</summary>
    public sealed record Ready : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output) => output.WriteNumber(3);
    }

    /// <summary>Shows a former member the statement that removed it, or a newcomer the one that revoked its issuer.</summary>
    public sealed record Removed(ReadOnlyMemory<byte> Statement) : RosterMessage
    {
        /// <summary>The grant of its author, followed by the grants behind that.</summary>
        public ImmutableArray<ReadOnlyMemory<byte>> Grants { get; init; } = [];

        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(4);
            output.WriteBlock(Statement.Span);
            Write(output, Grants);
        }
    }

    /// <summary>
    /// A newcomer's request. <paramref name="Signature"/> covers <paramref name="Proof"/>, and is made with <paramref name="Key"/>.
    /// </summary>
    public sealed record Redeem(StatementId Invitation, string Key, ReadOnlyMemory<byte> Proof, ReadOnlyMemory<byte> Signature) : RosterMessage
    {
        public static byte[] SignedBytes(PeerId root, ReadOnlySpan<byte> proof) => RosterSigning.Bytes("redeem", root, proof);

        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(5);
            Invitation.Write(output);
            output.WriteText(Key);
            output.WriteBlock(Proof.Span);
            output.WriteBlock(Signature.Span);
        }
    }

    /// <summary>The answer to <see cref="Redeem"/>. Only a refusal is signed, because the roster proves an acceptance.</summary>
    public sealed record Verdict(PeerId Newcomer, RedemptionOutcome Outcome, string IssuerKey = "", ReadOnlyMemory<byte> Signature = default)
        : RosterMessage
    {
        public byte[] SignedBytes(PeerId root, StatementId invitation) =>
            RosterSigning.Bytes($"verdict {Newcomer.ToLowerCase()} {(int)Outcome}", root, invitation.ToBytes());

        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(6);
            output.WritePeer(Newcomer);
            output.WriteNumber((long)Outcome);
            output.WriteText(IssuerKey);
            output.WriteBlock(Signature.Span);
        }
    }

    /// <summary>Asks whether a member has these statements. If so, it returns the asker's <paramref name="Revision"/>.</summary>
    public sealed record Poll(ImmutableArray<StatementId> Heads, int Revision) : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(7);
            StatementId.Write(output, Heads);
            output.WriteNumber(Revision);
        }
    }

    /// <summary>The answer to <see cref="Poll"/>.</summary>
    public sealed record Seen(int Revision) : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(8);
            output.WriteNumber(Revision);
        }
    }

    /// <summary>Through a hub: the answer to a <see cref="Poll"/> whose statements the member lacks, or to an unfinished update.</summary>
    /// <param name="Statements">Its latest statements, and earlier ones at growing distances.</param>
    /// <param name="Next">That of the <see cref="Update"/>, or 0.</param>
    public sealed record Behind(ImmutableArray<StatementId> Statements, int Next) : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(9);
            StatementId.Write(output, Statements);
            output.WriteNumber(Next);
        }
    }

    /// <summary>An admin's answer to <see cref="Behind"/>.</summary>
    /// <param name="Next">The number of its statements that it has gone through.</param>
    /// <param name="Encrypted">A <see cref="Batch"/> without keys.</param>
    public sealed record Update(string Key, int Next, ReadOnlyMemory<byte> Encrypted) : RosterMessage
    {
        private protected override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(10);
            output.WriteText(Key);
            output.WriteNumber(Next);
            output.WriteBlock(Encrypted.Span);
        }
    }
}

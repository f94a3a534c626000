using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>One frame of gossip (docs/internals/wire-protocol.md, "Gossip"), as read from a link or made here.</summary>
/// <remarks>
/// It refers to the bytes it was read from, and forwarding rewrites only <c>ttl</c> and <c>path</c>. The router, not the decoder, checks for
/// duplicates, foreign networks, exhausted hops and loops.
/// </remarks>
internal sealed class GossipFrame
{
    /// <summary>The <c>ttl</c> of a new frame.</summary>
    public const int InitialTtl = 40;

    /// <summary>Bytes by which a frame grows at most until its last hop: each forwarder adds its id to the path.</summary>
    public const int MaxWayBytes = (InitialTtl - 1) * (PeerId.TextLength + 3);

    /// <summary>The <c>type</c> of every gossip frame.</summary>
    public const string TypeName = "gossip";

    internal const int UsualSignedBytes = 256;

    // Room for a signature, also a shared one, and for the ids that forwarders add.
    private static readonly int MaxUnsignedBytes = ProtocolLimits.Default.MaxFrameBytes - MaxWayBytes - 1024;

    private readonly FrameLayout _layout;

    internal GossipFrame(ReadOnlyMemory<byte> utf8, in FrameLayout layout)
    {
        Utf8 = utf8;
        _layout = layout;
    }

    /// <summary>The frame's id, which is the same on every path.</summary>
    public FrameId Id { get; internal init; }

    /// <summary>The id as its origin spelled it; 1.1.3 hands it to applications as the message id.</summary>
    public string IdText => JsonUnescaper.ToText(_layout.Id.BodyOf(Utf8.Span), _layout.Id.Escaped);

    /// <summary>The gossip subtype: one of <see cref="Subtypes"/>, or an unknown one, which is still forwarded.</summary>
    public required string Subtype { get; init; }

    /// <summary>The payload. It is never absent, but may be JSON null.</summary>
    public RawJson Content { get; internal init; }

    /// <summary>The claimed origin, which only a signature proves.</summary>
    public PeerId From { get; internal init; }

    /// <summary>The addressee, for example of a direct message.</summary>
    /// <remarks>1.1.3 compares it without regard to case: test with <see cref="PeerId.SameBytes"/>.</remarks>
    public PeerId? To { get; internal init; }

    /// <summary>The network that the frame names; global if it names none.</summary>
    public NetworkName Network { get; internal init; }

    /// <summary>The origin's clock, milliseconds since 1970.</summary>
    public long Timestamp { get; internal init; }

    /// <summary>The remaining hops. A frame that arrives with zero or less must be dropped.</summary>
    public int Ttl { get; internal init; }

    /// <summary>Hops so far, 0 from a neighbour; an origin that starts higher than 40 counts as 0.</summary>
    public int Hops => Math.Max(0, InitialTtl - Ttl);

    /// <summary>Whether it may be forwarded: 1.1.3 sends nothing whose <c>ttl</c> would be 0.</summary>
    public bool CanForward => Ttl > 1;

    /// <summary>The origin and every peer that forwarded it, in order.</summary>
    public ImmutableArray<PeerId> Path { get; internal init; }

    /// <summary>The signature, unverified; null if there is none of our form.</summary>
    public FrameSignature? Signature => _layout.Signature.IsAbsent
        ? null
        : field ??= FrameSignature.Read(new(Utf8.Slice(_layout.Signature.Start, _layout.Signature.Length)), mayShare: true);

    /// <summary>Whether it has a <see cref="Signature"/> to verify. A <c>sig</c> of another form is none.</summary>
    public bool IsSigned => Signature is not null;

    /// <summary>
    /// The message that this frame carries, whatever the frame's own id: a direct message that is sent again goes under a new frame id
    /// and the same message id. Null if the origin names none, as 1.1.3 never does: it then expects no acknowledgement.
    /// </summary>
    public FrameId? Message => IdAt(_layout.Message);

    /// <summary>The unparsed <see cref="BridgeTrail"/>; absent if the message did not come through a bridge.</summary>
    public RawJson Bridge => _layout.Bridge.Kind is RawJsonKind.Absent or RawJsonKind.Null
        ? default
        : new(Utf8.Slice(_layout.Bridge.Start, _layout.Bridge.Length));

    /// <summary>The encoded frame.</summary>
    public ReadOnlyMemory<byte> Utf8 { get; }

    /// <summary>The number of a broadcast among those of its origin; null if it has none. The signature does not cover it.</summary>
    internal long? Sequence =>
        _layout.Sequence.Kind == RawJsonKind.Number
        && JsonNumber.TryInteger(_layout.Sequence.Of(Utf8.Span), 0, JsonNumber.MaxSafeInteger, out long number)
            ? number
            : null;

    /// <summary>False if the id commits to other numbers than the content has: see <see cref="NumberCommitment"/>.</summary>
    internal bool HasCommittedNumbers =>
        !NumberCommitment.IsIn(Id) || (IdAt(_layout.Salt) is { } salt && salt != Id && NumberCommitment.IdOf(Content, salt) == Id);

    /// <summary>Copies the frame as a JSON value, to store it or embed it in another frame.</summary>
    public RawJson ToJson() => new(Utf8.Trim(" \t\r\n"u8).ToArray());

    /// <summary>Creates and encodes a new frame.</summary>
    /// <param name="id">Random.</param>
    /// <param name="subtype">What kind of gossip.</param>
    /// <param name="content">Not absent.</param>
    /// <param name="from">The origin.</param>
    /// <param name="to">The addressee, if any.</param>
    /// <param name="network">The network that is active now.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    /// <param name="signature">Over <see cref="SignedBytes"/> of the same frame without signature, or over a tree that has it.</param>
    /// <param name="message">The message that the frame carries, if it is to be acknowledged.</param>
    /// <param name="bridge">The bridge trail, if a bridge relays the message.</param>
    /// <exception cref="ArgumentException">There is no content, or no subtype.</exception>
    public static GossipFrame Create(
        FrameId id,
        string subtype,
        RawJson content,
        PeerId from,
        PeerId? to,
        NetworkName network,
        long timestamp,
        FrameSignature? signature = null,
        FrameId? message = null,
        BridgeTrail? bridge = null) =>
        CreateSalted(id, salt: null, subtype, content, from, to, network, timestamp, signature, message, bridge);

    /// <summary>The same with a <see cref="Sequence"/>, or for an id that <see cref="NumberCommitment"/> derived from a salt.</summary>
    internal static GossipFrame CreateSalted(
        FrameId id, FrameId? salt, string subtype, RawJson content, PeerId from, PeerId? to, NetworkName network, long timestamp,
        FrameSignature? signature, FrameId? message, BridgeTrail? bridge, long? sequence = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(subtype);
        if (content.IsAbsent)
            throw new ArgumentException("a frame without content is dropped by every receiver; use JSON null", nameof(content));

        var layout = default(FrameLayout);
        var output = new JsonOutput(content.Utf8.Length + 512);
        output.Open('{');
        output.Name("id"u8);
        layout.Id = new(output.Written.Length, FrameId.TextLength + 2, RawJsonKind.String, Escaped: false);
        output.Text(id.ToString());
        output.Text("type"u8, TypeName);
        output.Text("subtype"u8, subtype);
        output.Name("content"u8);
        int contentStart = output.Written.Length;
        output.Raw(content.Utf8.Span);
        output.Peer("from"u8, from);
        output.Peer("to"u8, to);
        output.Text("networkName"u8, network.WireName);
        output.Integer("timestamp"u8, timestamp);
        output.Name("ttl"u8);
        layout.Ttl = new(output.Written.Length, 2, RawJsonKind.Number, Escaped: false);
        output.Integer(InitialTtl);
        output.Name("path"u8);
        layout.Path = new(output.Written.Length, PeerId.TextLength + 4, RawJsonKind.Array, Escaped: false);
        output.Open('[');
        output.Peer(from);
        output.Close(']');
        layout.Message = WriteId(ref output, "message"u8, message);
        layout.Salt = WriteId(ref output, "salt"u8, salt);
        if (sequence is { } number)
        {
            output.Name("seq"u8);
            int start = output.Written.Length;
            output.Integer(number);
            layout.Sequence = new(start, output.Written.Length - start, RawJsonKind.Number, Escaped: false);
        }

        if (bridge is not null)
            layout.Bridge = bridge.Write(ref output);
        // Native peers do not need the list, so it must not make the frame too large for them.
        if (Subtypes.CapabilityFor(subtype) is null && ExactNumbers.List(content) is { } numbers
            && output.Written.Length + numbers.Length <= MaxUnsignedBytes)
            output.Text("numbers"u8, numbers);
        if (signature is not null)
            layout.Signature = signature.Write(ref output);
        output.Close('}');

        ReadOnlyMemory<byte> utf8 = output.ToArray();
        return new(utf8, layout)
        {
            Id = id,
            Subtype = subtype,
            Content = new(utf8.Slice(contentStart, content.Utf8.Length)),
            From = from,
            To = to,
            Network = network,
            Timestamp = timestamp,
            Ttl = InitialTtl,
            Path = [from],
        };
    }

    /// <summary>Encodes the frame for forwarding: one hop less, the local id appended to the path, all other bytes unchanged.</summary>
    /// <exception cref="InvalidOperationException">No hop is left.</exception>
    public byte[] EncodeForward(PeerId self)
    {
        if (Ttl < 1)
            throw new InvalidOperationException($"frame {Id} with ttl {Ttl} has no hop left; drop it");

        return ForwardedFrame.Encode(Utf8.Span, _layout.Ttl, Ttl - 1, _layout.Path, Path.IsEmpty, self);
    }

    /// <summary>The frame as <see cref="Create"/> makes it with this signature.</summary>
    /// <param name="signature">Over <see cref="SignedBytes"/>, or over a <see cref="SignatureTree"/> that has them.</param>
    /// <exception cref="InvalidOperationException">It was not made here, or is signed already.</exception>
    public GossipFrame With(FrameSignature signature)
    {
        ArgumentNullException.ThrowIfNull(signature);
        if (!_layout.Signature.IsAbsent || Ttl != InitialTtl || Utf8.Span[^1] != '}')
            throw new InvalidOperationException($"frame {Id} cannot be signed here; create a new frame");
        var output = new JsonOutput(512);
        output.Open('{');
        JsonSlice written = signature.Write(ref output);
        output.Close('}');

        // The signature is the last field: {…} and {"sig":…} become {…,"sig":…}.
        FrameLayout layout = _layout;
        layout.Signature = written with { Start = Utf8.Length + written.Start - 1 };
        byte[] utf8 = [.. Utf8.Span[..^1], (byte)',', .. output.ToArray().AsSpan(1)];
        return new(utf8, layout)
        {
            Id = Id,
            Subtype = Subtype,
            Content = Content,
            From = From,
            To = To,
            Network = Network,
            Timestamp = Timestamp,
            Ttl = Ttl,
            Path = Path,
        };
    }

    /// <summary>The same frame under another id; its signature, if it has one, no longer holds.</summary>
    public GossipFrame WithId(FrameId id)
    {
        JsonSlice slice = _layout.Id;
        byte[] utf8 = [.. Utf8.Span[..slice.Start], (byte)'"', .. Encoding.ASCII.GetBytes(id.ToString()), (byte)'"', .. Utf8.Span[slice.End..]];
        return DataFrameCodec.TryDecode(utf8, ProtocolLimits.Default, out DataFrame? frame, out Rejection rejection)
            ? frame.Gossip!
            : throw new InvalidOperationException($"frame {Id} cannot be decoded with its new id: {rejection.Detail}");
    }

    /// <summary>The bytes that a signature covers: the same for every re-serialisation of the frame, different for any other frame.</summary>
    /// <remarks>
    /// <code>
    /// "peerpigeon-frame/1" id subtype from to networkName timestamp message form SHA-256(content)
    /// </code>
    /// each as its length in four bytes (big-endian) and its bytes; <c>to</c> and <c>message</c> are empty if there is none, <c>timestamp</c> is
    /// decimal. <c>form</c> is <c>canonical</c>: the hash is over the RFC 8785 text. Content that has none (a number beyond double, half a surrogate
    /// pair, a duplicate field) is hashed unchanged, <c>form</c> being <c>raw</c>: such a signature holds only as long as nobody
    /// re-serialises the frame. If there is a <c>bridge</c> field, the form and hash of its value are appended in the same way. <c>ttl</c> and
    /// <c>path</c> change in transit and are not covered.
    /// </remarks>
    public byte[] SignedBytes()
    {
        var output = new ArrayBufferWriter<byte>(UsualSignedBytes);
        WriteSignedBytes(output);
        return output.WrittenSpan.ToArray();
    }

    internal void WriteSignedBytes(ArrayBufferWriter<byte> output)
    {
        SignedFields.Append(output, "peerpigeon-frame/1"u8);
        SignedFields.Append(output, _layout.Id.Escaped ? UnescapedId() : _layout.Id.BodyOf(Utf8.Span));
        SignedFields.AppendText(output, Subtype);
        SignedFields.AppendText(output, From.ToString());
        SignedFields.AppendText(output, To?.ToString());
        SignedFields.AppendText(output, Network.WireName);
        SignedFields.AppendText(output, Timestamp.ToString(CultureInfo.InvariantCulture));
        SignedFields.AppendText(output, Message?.ToString());
        SignedFields.AppendHash(output, Content);
        if (!Bridge.IsAbsent)
            SignedFields.AppendHash(output, Bridge);
    }

    /// <summary>
    /// Whether the signature survives re-serialisation, because the content and the bridge trail have an RFC 8785 form.
    /// </summary>
    public bool HasCanonicalForm => IsCanonical(Content) && (Bridge.IsAbsent || IsCanonical(Bridge));

    /// <summary>
    /// Whether the other frame is byte-identical except for <c>ttl</c> and <c>path</c>, and so has the same signed data and signature. A
    /// re-serialised frame is not a copy, even if it is equivalent.
    /// </summary>
    public bool IsCopyOf(GossipFrame other)
    {
        ArgumentNullException.ThrowIfNull(other);
        ReadOnlySpan<byte> ours = Utf8.Span, theirs = other.Utf8.Span;
        (JsonSlice first, JsonSlice second) = InOrder(_layout);
        (JsonSlice otherFirst, JsonSlice otherSecond) = InOrder(other._layout);
        return first.Kind == otherFirst.Kind
            && ours[..first.Start].SequenceEqual(theirs[..otherFirst.Start])
            && ours[first.End..second.Start].SequenceEqual(theirs[otherFirst.End..otherSecond.Start])
            && ours[second.End..].SequenceEqual(theirs[otherSecond.End..]);

        static (JsonSlice First, JsonSlice Second) InOrder(in FrameLayout layout) =>
            layout.Ttl.Start < layout.Path.Start ? (layout.Ttl, layout.Path) : (layout.Path, layout.Ttl);
    }

    private static bool IsCanonical(RawJson value) => CanonicalJson.TryWrite(value, new ArrayBufferWriter<byte>(value.Utf8.Length + 16), out _);

    private static JsonSlice WriteId(ref JsonOutput output, ReadOnlySpan<byte> name, FrameId? id)
    {
        output.Text(name, id?.ToString());
        return id is null ? default : new(output.Written.Length - FrameId.TextLength - 2, FrameId.TextLength + 2, RawJsonKind.String, Escaped: false);
    }

    private FrameId? IdAt(JsonSlice slice) =>
        slice is { Kind: RawJsonKind.String, Escaped: false } && FrameId.TryParse(slice.BodyOf(Utf8.Span), out FrameId id) ? id : null;

    private byte[] UnescapedId()
    {
        ReadOnlySpan<byte> body = _layout.Id.BodyOf(Utf8.Span);
        var plain = new byte[body.Length];
        return plain[..JsonUnescaper.Unescape(body, plain)];
    }
}

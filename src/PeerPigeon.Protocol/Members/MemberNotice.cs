using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>
/// A membership message (alive, suspect or gone): the content of a <see cref="Subtypes.Member"/> frame, which supplies its origin and network.
/// </summary>
/// <remarks>
/// <code>
/// {"kind":"alive","incarnation":1795302081000,"sequence":7,"lease":246000,"capabilities":["members/1",…],"agent":"…"}
/// {"kind":"suspect","peer":"…","incarnation":1795302081000,"sequence":7}
/// {"kind":"gone","incarnation":1795302081000,"sequence":8}
/// </code>
/// The notice with the greater (incarnation, sequence) supersedes another about the same member.
/// </remarks>
internal abstract record MemberNotice
{
    /// <summary>The longest lease that is accepted.</summary>
    /// <value>Milliseconds: a day.</value>
    public const long MaxLease = 24L * 3600 * 1000;

    private static readonly JsonFieldNames Names = new(
        "kind", "incarnation", "sequence", "lease", "capabilities", "agent", "peer", "encryptionKey", "superseding", "profile", "within", "buckets",
        "fallback", "leftHub");

    private MemberNotice(long incarnation, long sequence)
    {
        Incarnation = incarnation;
        Sequence = sequence;
    }

    /// <summary>Identifies the member's run: at least its join time, in milliseconds since 1970.</summary>
    public long Incarnation { get; }

    /// <summary>The announcement's number within that run, from 1.</summary>
    public long Sequence { get; }

    /// <summary>The origin is alive, and will announce itself again before <paramref name="Lease"/> expires.</summary>
    /// <param name="Incarnation">The origin's incarnation.</param>
    /// <param name="Sequence">The announcement's sequence number.</param>
    /// <param name="Lease">Milliseconds, 1 to <see cref="MaxLease"/>.</param>
    /// <param name="Capabilities">Its capabilities.</param>
    /// <param name="Agent">Its software name and version, if given.</param>
    public sealed record Alive(
        long Incarnation, long Sequence, long Lease, ImmutableArray<string> Capabilities, string? Agent = null) : MemberNotice(Incarnation, Sequence)
    {
        /// <summary>
        /// The public key for encrypting messages to the origin: a P-256 point in base64url. Null if it accepts no encrypted messages.
        /// </summary>
        public string? EncryptionKey { get; init; }

        /// <summary>The origin's <see cref="MemberProfile"/>, encrypted in a private network. Absent if it has none.</summary>
        internal RawJson Profile { get; init; }

        /// <summary>The named buckets that the origin keeps; null if it keeps none.</summary>
        internal AnnouncedBuckets? Buckets { get; init; }

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "alive");
            WriteVersion(ref output);
            output.Integer("lease"u8, Lease);
            output.Texts("capabilities"u8, Capabilities);
            output.Text("agent"u8, Agent);
            if (EncryptionKey is not null)
                output.Text("encryptionKey"u8, EncryptionKey);
            if (!Profile.IsAbsent)
                output.Value("profile"u8, Profile);
            if (Buckets is not null)
                output.Text("buckets"u8, Buckets.Text);
        }
    }

    /// <summary>The origin believes that another member may be gone; if it lives, it announces itself with a greater sequence.</summary>
    /// <param name="Peer">The suspected member.</param>
    /// <param name="Incarnation">Its incarnation, as known to the origin.</param>
    /// <param name="Sequence">Its sequence number, as known to the origin.</param>
    public sealed record Suspect(PeerId Peer, long Incarnation, long Sequence) : MemberNotice(Incarnation, Sequence)
    {
        /// <summary>
        /// An announcement that the suspected member signed with a greater incarnation, in an earlier run whose clock was ahead. The member
        /// must exceed it to be believed. Absent if the origin knows of none.
        /// </summary>
        internal RawJson Superseding { get; init; }

        /// <summary>Whether the member has left the hub and does not answer the origin, so that another may take over its name.</summary>
        internal bool HasLeftHub { get; init; }

        /// <summary>Reads only <see cref="HasLeftHub"/> from the content of any notice.</summary>
        internal static bool ReportsLeftHub(RawJson content) => content.TryGetMember("leftHub", out RawJson value) && value.Kind == RawJsonKind.True;

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "suspect");
            output.Peer("peer"u8, Peer);
            WriteVersion(ref output);
            if (!Superseding.IsAbsent)
                output.Value("superseding"u8, Superseding);
            if (!HasLeftHub)
                return;
            output.Name("leftHub"u8);
            output.Boolean(true);
        }
    }

    /// <summary>The origin leaves on purpose.</summary>
    /// <param name="Incarnation">The origin's incarnation.</param>
    /// <param name="Sequence">Greater than that of its last announcement.</param>
    public sealed record Gone(long Incarnation, long Sequence) : MemberNotice(Incarnation, Sequence)
    {
        /// <summary>Whether the member only falls back to "global", and so returns by itself.</summary>
        internal bool IsFallback { get; init; }

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "gone");
            WriteVersion(ref output);
            if (IsFallback)
                output.Boolean("fallback"u8, true);
        }
    }

    /// <summary>Members may have vanished unnoticed. Every member that is alive announces itself again, and the others expire.</summary>
    /// <param name="Within">The milliseconds over which the announcements are spread.</param>
    internal sealed record RollCall(long Within) : MemberNotice(0, 0)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "roll-call");
            output.Integer("within"u8, Within);
        }
    }

    /// <summary>The content of the frame.</summary>
    public RawJson ToJson()
    {
        var output = new JsonOutput(320);
        output.Open('{');
        Write(ref output);
        output.Close('}');
        return new(output.ToArray());
    }

    /// <summary>Parses the content of a frame. For an unknown kind it returns true and null.</summary>
    public static bool TryRead(RawJson content, out MemberNotice? notice, out Rejection rejection)
    {
        var fields = new JsonFieldReader(content, Names, stackalloc JsonSlice[Names.Count]);
        notice = fields.NonEmptyText("kind", ProtocolLimits.MaxNameLength) switch
        {
            "alive" => new Alive(
                fields.Integer("incarnation", 0),
                fields.Integer("sequence", 1),
                fields.Integer("lease", 1, MaxLease),
                fields.Capabilities(),
                fields.OptionalText("agent", ProtocolLimits.MaxNameLength))
            {
                EncryptionKey = fields.OptionalText("encryptionKey", ProtocolLimits.MaxKeyLength),
                Profile = fields.Raw("profile"),
                Buckets = AnnouncedBuckets.Read(fields.Raw("buckets")),
            },
            "suspect" => new Suspect(fields.Peer("peer"), fields.Integer("incarnation", 0), fields.Integer("sequence", 1))
            {
                Superseding = fields.Raw("superseding"),
                HasLeftHub = fields.IsTrue("leftHub"),
            },
            "gone" => new Gone(fields.Integer("incarnation", 0), fields.Integer("sequence", 1))
            {
                IsFallback = fields.OptionalBoolean("fallback") == true,
            },
            "roll-call" => new RollCall(fields.Integer("within", 1, MaxLease)),
            _ => null,
        };
        if (fields.Done(out rejection))
            return true;
        notice = null;
        return false;
    }

    private protected abstract void Write(ref JsonOutput output);

    private protected void WriteVersion(ref JsonOutput output)
    {
        output.Integer("incarnation"u8, Incarnation);
        output.Integer("sequence"u8, Sequence);
    }
}

using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>What two native members say to each other about records: the content of a <see cref="Subtypes.Dht"/> frame.</summary>
/// <remarks>
/// <code>
/// {"kind":"find","request":7,"key":"team:a"}                     -> {"kind":"found","request":7,"record":{…},"nearer":["…"]}
/// {"kind":"store","request":8,"records":[{…},{…}]}               -> {"kind":"stored","request":8,"kept":[0],"refused":[1],"records":[{…}]}
/// {"kind":"digest","request":9,"entries":[{"key":…,"timestamp":…,"publisher":…,"mark":…}]} -> {"kind":"lacking","request":9,"kept":[0],"wanted":[1],"records":[{…}]}
/// {"kind":"watch","request":10,"key":"team:a","lease":60000}     -> {"kind":"found", …}
/// {"kind":"changed","request":0,"records":[{…}]}                 no answer
/// {"kind":"batch","request":0,"messages":[{…},{…}]}              each is answered by itself
/// {"kind":"busy","request":7,"after":250}                        in place of an answer
/// {"kind":"documents","request":0,"said":{…}}                    for who declares storage/1; a DocumentMessage
/// </code>
/// An answer names records and entries by their positions in the request. A digest without entries says that its sender begins anew.
/// Records are <see cref="RawJson"/> here; what they hold is judged by whoever takes them.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract partial record RecordMessage
{
    /// <summary>Members that one answer names at most.</summary>
    public const int MaxNearer = 16;

    /// <summary>Records or entries in one message at most.</summary>
    public const int MaxEntries = 128;

    /// <summary>Length of a stored key, in UTF-16 units.</summary>
    public const int MaxKeyLength = NetworkName.MaxLength + 1 + DhtKey.MaxNameLength;

    private RecordMessage(long request) => Request = request;

    /// <summary>Names the request in its answers; drawn by whoever asks.</summary>
    public long Request { get; }

    /// <summary>Whether it answers something.</summary>
    public virtual bool IsAnswer => false;

    /// <summary>Asks for a record, and for members nearer to its key.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Key">The stored key, network included.</param>
    public sealed record Find(long Request, string Key) : RecordMessage(Request)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "find");
            output.Integer("request"u8, Request);
            output.Text("key"u8, Key);
        }
    }

    /// <summary>The record, if any, and the members nearest to its key that the answerer knows, itself left out.</summary>
    public sealed record Found(long Request, RawJson Record, ImmutableArray<PeerId> Nearer) : RecordMessage(Request)
    {
        /// <inheritdoc />
        public override bool IsAnswer => true;

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "found");
            output.Integer("request"u8, Request);
            output.Value("record"u8, Record);
            output.Peers("nearer"u8, Nearer);
        }
    }

    /// <summary>Asks to keep records.</summary>
    public sealed record Store(long Request, ImmutableArray<RawJson> Records) : RecordMessage(Request)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "store");
            output.Integer("request"u8, Request);
            output.Values("records"u8, Records);
        }
    }

    /// <summary>What became of them.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Kept">Positions of those that are held now, as durably as the answerer holds anything.</param>
    /// <param name="Refused">Positions of those that are not.</param>
    /// <param name="Records">Newer ones that the answerer holds instead.</param>
    public sealed record Stored(
        long Request, ImmutableArray<int> Kept, ImmutableArray<int> Refused, ImmutableArray<RawJson> Records) : RecordMessage(Request)
    {
        /// <summary>For each refused one why, in a word: those that the sender can do something about. Empty from who does not say.</summary>
        public ImmutableArray<string> Causes { get; init; } = [];

        /// <inheritdoc />
        public override bool IsAnswer => true;

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "stored");
            output.Integer("request"u8, Request);
            output.Integers("kept"u8, Kept);
            output.Integers("refused"u8, Refused);
            output.Values("records"u8, Records);
            if (!Causes.IsEmpty)
                output.Texts("causes"u8, Causes);
        }
    }

    /// <summary>Tells what the sender holds, so that the other says what it lacks.</summary>
    public sealed record Digest(long Request, ImmutableArray<RecordEntry> Entries) : RecordMessage(Request)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "digest");
            output.Integer("request"u8, Request);
            output.Name("entries"u8);
            output.Open('[');
            foreach (RecordEntry entry in Entries)
            {
                output.Separate();
                entry.Write(ref output);
            }

            output.Close(']');
        }
    }

    /// <summary>The answer to a digest.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Kept">Positions of those that the answerer holds, in the same version or a newer one.</param>
    /// <param name="Wanted">Positions of those that it wants to be sent.</param>
    /// <param name="Records">Newer ones that it holds.</param>
    public sealed record Lacking(
        long Request, ImmutableArray<int> Kept, ImmutableArray<int> Wanted, ImmutableArray<RawJson> Records) : RecordMessage(Request)
    {
        /// <inheritdoc />
        public override bool IsAnswer => true;

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "lacking");
            output.Integer("request"u8, Request);
            output.Integers("kept"u8, Kept);
            output.Integers("wanted"u8, Wanted);
            output.Values("records"u8, Records);
        }
    }

    /// <summary>As <see cref="Find"/>, and asks to be told of changes for a while.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Key">The stored key.</param>
    /// <param name="Lease">Milliseconds; 0: tell no more.</param>
    public sealed record Watch(long Request, string Key, long Lease) : RecordMessage(Request)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "watch");
            output.Integer("request"u8, Request);
            output.Text("key"u8, Key);
            output.Integer("lease"u8, Lease);
        }
    }

    /// <summary>Tells who watches a key of its new records. It is not answered.</summary>
    public sealed record Changed(ImmutableArray<RawJson> Records) : RecordMessage(0)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "changed");
            output.Integer("request"u8, Request);
            output.Values("records"u8, Records);
        }
    }

    /// <summary>
    /// Several messages in one frame, so that one signature is made and checked for all of
    /// them. For who declares <see cref="Capabilities.DhtBatches"/>.
    /// </summary>
    /// <param name="Messages">Each as it would stand alone; none is a batch.</param>
    public sealed record Batch(ImmutableArray<RawJson> Messages) : RecordMessage(0)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "batch");
            output.Integer("request"u8, Request);
            output.Values("messages"u8, Messages);
        }
    }

    /// <summary>The answerer has too much to do, and did not look at the request. For who declares <see cref="Capabilities.DhtBatches"/>.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="After">Milliseconds after which to ask again.</param>
    public sealed record Busy(long Request, long After) : RecordMessage(Request)
    {
        /// <inheritdoc />
        public override bool IsAnswer => true;

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "busy");
            output.Integer("request"u8, Request);
            output.Integer("after"u8, After);
        }
    }

    /// <summary>
    /// Something about documents. It travels with what is said about records, since members that do not know documents pass it on.
    /// For who declares <see cref="Capabilities.Documents"/>.
    /// </summary>
    /// <param name="Said">A <see cref="DocumentMessage"/>.</param>
    public sealed record Documents(RawJson Said) : RecordMessage(0)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "documents");
            output.Integer("request"u8, Request);
            output.Value("said"u8, Said);
        }
    }

    /// <summary>
    /// What a hub would bring: an offer, an answer or a candidate. It travels with what is said about records, since all native members pass that on.
    /// </summary>
    /// <param name="Said">A <see cref="SignalMessage"/> without sender, target and network.</param>
    public sealed record Signal(RawJson Said) : RecordMessage(0)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "signal");
            output.Integer("request"u8, Request);
            output.Value("said"u8, Said);
        }
    }

    /// <summary>The content of the frame.</summary>
    public RawJson Encode()
    {
        var output = new JsonOutput(512);
        output.Open('{');
        Write(ref output);
        output.Close('}');
        return new(output.ToArray());
    }

    private protected abstract void Write(ref JsonOutput output);
}

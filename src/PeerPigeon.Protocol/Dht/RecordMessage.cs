using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>A DHT request or response between native members: the content of a <see cref="Subtypes.Dht"/> frame.</summary>
/// <remarks>
/// <code>
/// {"kind":"find","request":7,"key":"team:a"}                     -> {"kind":"found","request":7,"record":{…},"nearer":["…"]}
/// {"kind":"store","request":8,"records":[{…},{…}]}               -> {"kind":"stored","request":8,"kept":[0],"refused":[1],"records":[{…}]}
/// {"kind":"digest","request":9,"entries":[{"key":…,"timestamp":…,"publisher":…,"mark":…}]} -> {"kind":"lacking","request":9,"kept":[0],"wanted":[1],"records":[{…}]}
/// {"kind":"watch","request":10,"key":"team:a","lease":60000}     -> {"kind":"found", …}
/// {"kind":"changed","request":0,"records":[{…}]}                 no answer
/// {"kind":"batch","request":0,"messages":[{…},{…}]}              each is answered by itself
/// {"kind":"busy","request":7,"after":250}                        in place of an answer
/// {"kind":"documents","request":0,"said":{…}}                    a DocumentMessage, for peers that declare storage/1
/// </code>
/// A response refers to records and entries by their index in the request. An empty digest means that its sender has restarted. Records are unparsed
/// <see cref="RawJson"/> here; the receiver validates them.
/// </remarks>
internal abstract partial record RecordMessage
{
    /// <summary>The maximum number of members in one answer.</summary>
    public const int MaxNearer = 16;

    /// <summary>The maximum number of records or entries in one message.</summary>
    public const int MaxEntries = 128;

    /// <summary>Length of a stored key, in UTF-16 units.</summary>
    public const int MaxKeyLength = NetworkName.MaxLength + 1 + DhtKey.MaxNameLength;

    private RecordMessage(long request) => Request = request;

    /// <summary>The request id, chosen by the requester and echoed in responses.</summary>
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

    /// <summary>The response to <see cref="Store"/>.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Kept">The indices of the records that the responder has stored.</param>
    /// <param name="Refused">The indices of the records that it refused.</param>
    /// <param name="Records">The newer records that the responder holds.</param>
    public sealed record Stored(
        long Request, ImmutableArray<int> Kept, ImmutableArray<int> Refused, ImmutableArray<RawJson> Records) : RecordMessage(Request)
    {
        /// <summary>A one-word reason for each refused record, where the sender can act on it. Empty if the responder gives none.</summary>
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

    /// <summary>Lists the versions that the sender holds, so that the receiver can request those it lacks.</summary>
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
    /// <param name="Kept">The indexes of the records that the responder holds in the same or a newer version.</param>
    /// <param name="Wanted">The indexes of the records that the responder wants.</param>
    /// <param name="Records">The newer records that the responder holds.</param>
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

    /// <summary>Like <see cref="Find"/>, and also subscribes to changes for the duration of a lease.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Key">The stored key.</param>
    /// <param name="Lease">The lease in milliseconds; 0 unsubscribes.</param>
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

    /// <summary>Notifies a key's watcher of new records. It has no response.</summary>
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
    /// Several messages in one frame, sharing one signature. Sent only to peers that declare <see cref="Capabilities.DhtBatches"/>.
    /// </summary>
    /// <param name="Messages">The encoded messages; batches cannot be nested.</param>
    public sealed record Batch(ImmutableArray<RawJson> Messages) : RecordMessage(0)
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "batch");
            output.Integer("request"u8, Request);
            output.Values("messages"u8, Messages);
        }
    }

    /// <summary>
    /// The responder is overloaded and did not process the request. Sent only to peers that declare <see cref="Capabilities.DhtBatches"/>.
    /// </summary>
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
    /// A document message, wrapped in a DHT message so that members without document support still forward it. Sent only to peers that declare
    /// <see cref="Capabilities.Documents"/>.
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
    /// A signaling message (offer, answer or candidate) sent without a hub. It is wrapped in a DHT message because all native members forward those.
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

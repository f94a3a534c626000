using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>The content of a <see cref="Subtypes.Ack"/> frame: the reply to the origin of a direct message or route search.</summary>
/// <remarks>It is only as trustworthy as the frame's signature, which the router checks.</remarks>
internal abstract record RouteNotice
{
    private static readonly JsonFieldNames Names = new("message", "handed", "search", "found", "keyed");

    private RouteNotice()
    {
    }

    /// <summary>The addressee has the message: <c>{"message":…}</c>.</summary>
    /// <param name="Message">The <see cref="GossipFrame.Message"/>.</param>
    public sealed record Arrived(FrameId Message) : RouteNotice
    {
        private protected override void Write(ref JsonOutput output) => output.Text("message"u8, Message.ToString());
    }

    /// <summary>The message was handed to a legacy addressee, which sends no acknowledgement: <c>{"message":…,"handed":…}</c>.</summary>
    /// <param name="Message">The <see cref="GossipFrame.Message"/>.</param>
    /// <param name="To">The addressee.</param>
    public sealed record Handed(FrameId Message, PeerId To) : RouteNotice
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("message"u8, Message.ToString());
            output.Peer("handed"u8, To);
        }
    }

    /// <summary>The peer that a route search looked for is the sender or its neighbour: <c>{"search":…,"found":…}</c>.</summary>
    /// <param name="Search">The id of the frame that asked.</param>
    /// <param name="Peer">The peer that was searched for.</param>
    public sealed record Found(FrameId Search, PeerId Peer) : RouteNotice
    {
        /// <summary>Whether the peer is a leaf of the sender that has a key, and not a legacy peer.</summary>
        internal bool HasKey { get; init; }

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("search"u8, Search.ToString());
            output.Peer("found"u8, Peer);
            output.Boolean("keyed"u8, HasKey ? true : null);
        }
    }

    /// <summary>The content of the frame.</summary>
    public RawJson Encode()
    {
        var output = new JsonOutput(160);
        output.Open('{');
        Write(ref output);
        output.Close('}');
        return new(output.ToArray());
    }

    /// <summary>Parses the content of a frame; false if it is not a route notice.</summary>
    public static bool TryRead(RawJson content, [NotNullWhen(true)] out RouteNotice? notice)
    {
        notice = null;
        var fields = new JsonFieldReader(content, Names, stackalloc JsonSlice[Names.Count]);
        string? message = fields.OptionalText("message", FrameId.TextLength), search = fields.OptionalText("search", FrameId.TextLength);
        PeerId? handed = fields.OptionalPeer("handed"), found = fields.OptionalPeer("found");
        if (message is not null)
            notice = handed is { } to ? new Handed(FrameId.FromText(message), to) : new Arrived(FrameId.FromText(message));
        else if (search is not null && found is { } peer)
            notice = new Found(FrameId.FromText(search), peer) { HasKey = fields.OptionalBoolean("keyed") == true };
        return fields.Done(out _) && notice is not null;
    }

    private protected abstract void Write(ref JsonOutput output);
}

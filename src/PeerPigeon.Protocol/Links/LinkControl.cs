using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>A control frame between two native neighbours: <c>{"type":"pigeon","kind":…}</c>. Legacy peers drop it.</summary>
internal abstract partial record LinkControl
{
    private static readonly JsonFieldNames Names =
        new("type", "kind", "agent", "capabilities", "links", "maxPeers", "nonce", "reason", "peers", "ids", "hops", "ages", "graft", "origin", "here", "frame",
            "known", "gone", "announcements", "content", "ranges", "stream", "offset", "size", "sha256", "name", "mimeType", "restartable", "continues",
            "checksum", "more", "directory", "all", "complete", "reply", "members", "version", "selectors", "rings", "earlier");

    private LinkControl()
    {
    }

    /// <summary>The first frame on a link.</summary>
    /// <param name="Agent">The sender's software name and version.</param>
    /// <param name="Capabilities">Its capabilities: <see cref="Protocol.Capabilities"/>.</param>
    /// <param name="Links">The sender's current number of links in this network.</param>
    /// <param name="MaxPeers">The sender's link limit.</param>
    public sealed record Hello(string Agent, ImmutableArray<string> Capabilities, int Links, int MaxPeers) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "hello");
            output.Text("agent"u8, Agent);
            output.Texts("capabilities"u8, Capabilities);
            output.Integer("links"u8, Links);
            output.Integer("maxPeers"u8, MaxPeers);
        }
    }

    /// <summary>Asks whether the other side is alive.</summary>
    /// <param name="Nonce">To be sent back.</param>
    public sealed record Ping(long Nonce) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "ping");
            output.Integer("nonce"u8, Nonce);
        }
    }

    /// <summary>Answers a ping.</summary>
    /// <param name="Nonce">The ping's.</param>
    public sealed record Pong(long Nonce) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "pong");
            output.Integer("nonce"u8, Nonce);
        }
    }

    /// <summary>The last frame on a link that is closed on purpose.</summary>
    /// <param name="Reason">The reason for closing.</param>
    public sealed record Goodbye(string Reason) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "goodbye");
            output.Text("reason"u8, Reason);
        }
    }

    /// <summary>Asks the receiver to link with one of these peers, to replace a link that the sender closes.</summary>
    /// <param name="Peers">At most <see cref="ProtocolLimits.MaxPeerList"/>.</param>
    public sealed record Handover(ImmutableArray<PeerId> Peers) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "handover");
            output.Peers("peers"u8, Peers);
        }
    }

    /// <summary>The hop-by-hop acknowledgement of a routed frame: the sender takes over forwarding it.</summary>
    /// <param name="Frame">Its id.</param>
    public sealed record Taken(FrameId Frame) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "taken");
            output.Text("frame"u8, Frame.ToString());
        }
    }

    /// <summary>Reports that the sender cannot forward a routed frame: it has seen the frame before, or has no next hop.</summary>
    /// <param name="Frame">Its id.</param>
    public sealed record NoWay(FrameId Frame) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "no-way");
            output.Text("frame"u8, Frame.ToString());
        }
    }

    /// <summary>Reports that the receiver's unsigned frames are dropped, because its id is known to have a key.</summary>
    public sealed record KeyMissing : LinkControl
    {
        private protected override void Write(ref JsonOutput output) => output.Text("kind"u8, "key-missing");
    }

    /// <summary>
    /// The sender's member list. The receiver replies with the <see cref="Announcements"/> that the sender seems to lack.
    /// </summary>
    /// <param name="Known">The current members; at most <see cref="KnownMember.MaxCount"/>.</param>
    /// <param name="Gone">The members that left or were declared gone; the same limit applies.</param>
    public sealed record KnownMembers(ImmutableArray<KnownMember> Known, ImmutableArray<KnownMember> Gone) : LinkControl
    {
        /// <summary>Whether the list continues in the next frame. Only for neighbours with <see cref="Capabilities.Quiet"/>.</summary>
        internal bool HasMore { get; init; }

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "members");
            output.Texts("known"u8, [.. Known.Select(known => known.ToString())]);
            output.Texts("gone"u8, [.. Gone.Select(gone => gone.ToString())]);
            if (HasMore)
                output.Boolean("more"u8, true);
        }
    }

    /// <summary>Announcements of members that the other side seems to lack, each as its origin signed it.</summary>
    /// <param name="Handed">At most <see cref="HandedAnnouncement.MaxCount"/>.</param>
    public sealed record Announcements(ImmutableArray<HandedAnnouncement> Handed) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "announcements");
            output.Name("announcements"u8);
            output.Open('[');
            foreach (HandedAnnouncement handed in Handed)
            {
                output.Separate();
                handed.Write(ref output);
            }

            output.Close(']');
        }
    }

    /// <summary>A DHT message for a neighbour on a sealed link, where it needs no signature.</summary>
    /// <param name="Content">A <see cref="RecordMessage"/>.</param>
    public sealed record Records(RawJson Content) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "records");
            output.Name("content"u8);
            output.Raw(Content.Utf8.Span);
        }
    }

    /// <summary>A <see cref="RosterMessage"/>, in a managed network.</summary>
    internal sealed record Roster(RawJson Content) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "roster");
            output.Name("content"u8);
            output.Raw(Content.Utf8.Span);
        }
    }

    /// <summary>The frame.</summary>
    public byte[] Encode()
    {
        var output = new JsonOutput(256);
        output.Open('{');
        output.Text("type"u8, DataFrameTypes.NameOf(DataFrameKind.Control));
        Write(ref output);
        output.Close('}');
        return output.ToArray();
    }

    /// <summary>Parses a control frame. For an unknown kind it returns true and null.</summary>
    internal static bool TryRead(RawJson raw, out LinkControl? control, out Rejection rejection)
    {
        var fields = new JsonFieldReader(raw, Names, stackalloc JsonSlice[Names.Count]);
        control = fields.NonEmptyText("kind", ProtocolLimits.MaxNameLength) switch
        {
            "hello" => new Hello(
                fields.Text("agent", ProtocolLimits.MaxNameLength),
                fields.Capabilities(),
                fields.Int("links"),
                fields.Int("maxPeers")),
            "ping" => new Ping(fields.Integer("nonce")),
            "pong" => new Pong(fields.Integer("nonce")),
            "goodbye" => new Goodbye(fields.Text("reason", ProtocolLimits.MaxTextLength)),
            "handover" => new Handover(fields.Peers("peers", ProtocolLimits.MaxPeerList)),
            "have" => ReadHave(ref fields),
            "want" => new Want(fields.FrameIds("ids", ProtocolLimits.MaxFrameIds), fields.IsTrue("graft")),
            "dont-want" => new DontWant(fields.FrameIds("ids", ProtocolLimits.MaxFrameIds)),
            "prune" => new Prune(fields.Peer("origin")),
            "graft" => new Graft(fields.Peer("origin")),
            "sync" => ReadSync(ref fields),
            "taken" => new Taken(FrameId.FromText(fields.NonEmptyText("frame", FrameId.TextLength))),
            "no-way" => new NoWay(FrameId.FromText(fields.NonEmptyText("frame", FrameId.TextLength))),
            "zone" => ReadZone(ref fields),
            "key-missing" => new KeyMissing(),
            "members" => new KnownMembers(fields.KnownMembers("known"), fields.KnownMembers("gone")) { HasMore = fields.IsTrue("more") },
            "members-hash" => new MembersHash(
                fields.Integer("directory", 0), fields.OptionalInteger("all", 0), fields.IsTrue("complete"), fields.IsTrue("reply")),
            "members-end" => new MembersEnd(fields.IsTrue("complete"), fields.Int("members"), fields.Integer("version", 0)),
            "interest" => ReadInterest(ref fields),
            "departed" => new Departed(fields.Peers("peers", KnownMember.MaxCount)),
            "wake" => new Wake(FrameId.FromText(fields.NonEmptyText("frame", FrameId.TextLength))),
            "announcements" => new Announcements(fields.HandedAnnouncements("announcements")),
            "records" => new Records(fields.Raw("content")),
            "roster" => new Roster(fields.Raw("content")),
            "behind" => new Behind(),
            "skipped" => ReadSkipped(ref fields),
            var other => ReadTransfer(other, ref fields),
        };
        if (fields.Done(out rejection))
            return true;
        control = null;
        return false;
    }

    private protected abstract void Write(ref JsonOutput output);
}

using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

// The control frames between neighbours with Capabilities.Quiet.
internal abstract partial record LinkControl
{
    /// <summary>A link has opened or closed somewhere, so beacons resume for a while. The receiver forwards it once.</summary>
    /// <param name="Id">Identifies this flood.</param>
    internal sealed record Wake(FrameId Id) : LinkControl
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "wake");
            output.Text("frame"u8, Id.ToString());
        }
    }

    /// <summary>A frame for the members actor.</summary>
    internal abstract record Membership : LinkControl;

    /// <summary>The hashes of the sender's member list. A receiver with other hashes sends <see cref="KnownMembers"/>.</summary>
    /// <param name="Directory">The hash of the members that have a profile.</param>
    /// <param name="All">The hash of all members; null if the sender's view is partial.</param>
    /// <param name="IsComplete">Whether the sender has received the directory.</param>
    /// <param name="IsReply">Whether this answers other hashes, and so must not be answered.</param>
    internal sealed record MembersHash(long Directory, long? All, bool IsComplete, bool IsReply) : Membership
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "members-hash");
            output.Integer("directory"u8, Directory);
            if (All is { } all)
                output.Integer("all"u8, all);
            output.Boolean("complete"u8, IsComplete);
            if (IsReply)
                output.Boolean("reply"u8, true);
        }
    }

    /// <summary>Ends the announcements that answer <see cref="KnownMembers"/> or <see cref="Interest"/>.</summary>
    /// <param name="IsComplete">Whether the sender had received the directory when it began to answer.</param>
    /// <param name="Members">The sender's estimate of the network size.</param>
    /// <param name="Version">The version of the interest that is answered, or 0.</param>
    internal sealed record MembersEnd(bool IsComplete, int Members, long Version = 0) : Membership
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "members-end");
            output.Boolean("complete"u8, IsComplete);
            output.Integer("members"u8, Members);
            output.Integer("version"u8, Version);
        }
    }

    /// <summary>From a leaf: all members that it wants to know, besides the servers. It replaces the previous interest.</summary>
    /// <param name="Version">Increases with each interest of the leaf.</param>
    /// <param name="Selectors">At most <see cref="MemberSelector.MaxCount"/>.</param>
    internal sealed record Interest(long Version, ImmutableArray<MemberSelector> Selectors) : Membership
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "interest");
            output.Integer("version"u8, Version);
            output.Name("selectors"u8);
            output.Open('[');
            foreach (MemberSelector selector in Selectors)
            {
                output.Separate();
                selector.Write(ref output);
            }

            output.Close(']');
        }
    }

    /// <summary>To a leaf: the sender no longer lists these members.</summary>
    /// <param name="Peers">At most <see cref="KnownMember.MaxCount"/>.</param>
    internal sealed record Departed(ImmutableArray<PeerId> Peers) : Membership
    {
        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "departed");
            output.Peers("peers"u8, Peers);
        }
    }

    private static Interest ReadInterest(ref JsonFieldReader fields)
    {
        var selectors = ImmutableArray.CreateBuilder<MemberSelector>();
        foreach (RawJson value in fields.Values("selectors", MemberSelector.MaxCount))
        {
            if (MemberSelector.Read(value) is { } selector)
                selectors.Add(selector);
            else
                fields.Refuse(RejectReason.WrongType, "'selectors' has a malformed entry");
        }

        return new(fields.Integer("version", 1), selectors.DrainToImmutable());
    }
}

using System.Buffers;

namespace PeerPigeon.Protocol;

/// <summary>What has happened to a pattern.</summary>
internal enum InterestKind
{
    Removed,
    Subscription,
    Monitor,
    Group,
    Handler,
}

/// <summary>A pattern that a member has added or removed.</summary>
/// <param name="Id">The version of the member's profile that added it.</param>
/// <param name="Kind">What it is used for, or that it was removed.</param>
/// <param name="Pattern">Empty for a removal.</param>
/// <param name="Group">Empty unless it is a subscription in a group.</param>
internal sealed record InterestChange(long Id, InterestKind Kind, string Pattern = "", string Group = "");

internal abstract partial record SessionMessage
{
    /// <summary>Asks for the changes of the server's exact patterns after a version of its profile, for as long as the session lasts.</summary>
    /// <param name="KnownVersion">The version up to which the client knows them; 0 for none.</param>
    public sealed record FollowInterests(long KnownVersion) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(25);
            output.WriteNumber(KnownVersion);
        }
    }

    /// <summary>A page of the answer to <see cref="FollowInterests"/>.</summary>
    /// <param name="StartsOver">Whether the client must first discard the patterns that it knows.</param>
    /// <param name="Version">The version of the profile whose patterns the client then knows; 0 if further pages follow.</param>
    /// <param name="Changes">The changes, in order.</param>
    public sealed record InterestChanges(bool StartsOver, long Version, IReadOnlyList<InterestChange> Changes) : SessionMessage
    {
        public const int MaxChanges = 128;

        public static InterestChanges Read(ref BinaryFieldReader fields)
        {
            bool startsOver = fields.ReadFlag();
            long version = fields.ReadNumber();
            List<InterestChange> changes = [];
            for (long count = fields.ReadNumber(MaxChanges); count > 0 && !fields.HasFailed; count--)
            {
                long id = fields.ReadNumber();
                var kind = (InterestKind)fields.ReadNumber(byte.MaxValue);
                changes.Add(new InterestChange(id, kind, fields.ReadText(Topics.MaxBytes), fields.ReadText(Topics.MaxBytes)));
            }

            return new(startsOver, version, changes);
        }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(26);
            output.WriteFlag(StartsOver);
            output.WriteNumber(Version);
            output.WriteNumber(Changes.Count);
            foreach (InterestChange change in Changes)
            {
                output.WriteNumber(change.Id);
                output.WriteNumber((long)change.Kind);
                output.WriteText(change.Pattern);
                output.WriteText(change.Group);
            }
        }
    }
}

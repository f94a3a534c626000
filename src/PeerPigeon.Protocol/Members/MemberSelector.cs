namespace PeerPigeon.Protocol;

/// <summary>Describes members that a leaf needs. A member must meet every condition that is set, so the empty selector matches all.</summary>
internal sealed record MemberSelector
{
    /// <summary>Selectors in one <see cref="LinkControl.Interest"/>.</summary>
    public const int MaxCount = 128;

    public const ulong AnyBucket = AnnouncedBuckets.MaxId + 1;

    private static readonly JsonFieldNames Names = new("peer", "name", "tag", "subscribes", "handles", "bucket", "role");

    public static MemberSelector All { get; } = new();

    public PeerIdentity? Id { get; init; }

    public string? Name { get; init; }

    public KeyValuePair<string, string>? Tag { get; init; }

    public string? Role { get; init; }

    /// <summary>A topic or pattern that overlaps one of the member's subscriptions.</summary>
    public string? Subscribes { get; init; }

    /// <summary>A topic or pattern that overlaps one of the member's handlers.</summary>
    public string? Handles { get; init; }

    /// <summary>The id of a bucket that the member keeps; 0 for the default one, and <see cref="AnyBucket"/> for any named one.</summary>
    public ulong? Bucket { get; init; }

    /// <returns>Null if the selector is malformed.</returns>
    public static MemberSelector? Read(RawJson json)
    {
        var fields = new JsonFieldReader(json, Names, stackalloc JsonSlice[Names.Count]);
        string[]? tag = fields.OptionalText("tag", Labels.MaxTagBytes)?.Split('=', 2);
        var selector = new MemberSelector
        {
            Id = fields.OptionalPeer("peer"),
            Name = fields.OptionalText("name", Labels.MaxNameLength),
            Tag = tag is [var key, var value] ? new(key, value) : null,
            Role = fields.OptionalText("role", Labels.MaxNameLength),
            Subscribes = fields.OptionalText("subscribes", ProtocolLimits.MaxTextLength),
            Handles = fields.OptionalText("handles", ProtocolLimits.MaxTextLength),
            Bucket = (ulong?)fields.OptionalInteger("bucket", 0),
        };
        return fields.Done(out _) && tag is null or [_, _] ? selector : null;
    }

    public bool Matches(PeerId id, MemberProfile? profile) =>
        (Id is null || Id == id)
        && (Name is null || Labels.NameComparer.Equals(Name, profile?.Name))
        && (Tag is not var (key, value) || Labels.HasTag(profile?.Tags ?? MemberProfile.NoTags, key, value))
        && (Role is null || profile?.Roles.Contains(Role) == true)
        && (Subscribes is null || profile?.Subscriptions.Any(interest => Topics.Overlap(interest.Pattern, Subscribes)) == true)
        && (Handles is null || profile?.Handlers.Any(interest => Topics.Overlap(interest.Pattern, Handles)) == true);

    public bool MatchesBuckets(MemberNotice.Alive member) => Bucket switch
    {
        null => true,
        0 => member.Capabilities.Contains(Capabilities.Documents),
        AnyBucket => member.Buckets is not null,
        { } id => member.Buckets?.Contains(id) == true,
    };

    /// <summary>Whether this selector matches every member that another one matches. The other one must name topics, not patterns.</summary>
    public bool Covers(MemberSelector other) =>
        (Id is null || Id == other.Id) && (Name is null || Name == other.Name) && (Tag is null || Tag.Equals(other.Tag))
        && (Role is null || Role == other.Role) && Covers(Subscribes, other.Subscribes) && Covers(Handles, other.Handles)
        && (Bucket is null || Bucket == other.Bucket || (Bucket == AnyBucket && other.Bucket > 0));

    /// <inheritdoc cref="Topics.Widen" />
    public MemberSelector Widen(int depth) => this with
    {
        Subscribes = Subscribes is null ? null : Topics.Widen(Subscribes, depth),
        Handles = Handles is null ? null : Topics.Widen(Handles, depth),
    };

    public void Write(ref JsonOutput output)
    {
        output.Open('{');
        if (Id is { } id)
            output.Peer("peer"u8, id.Id);
        output.Text("name"u8, Name);
        output.Text("tag"u8, Tag is var (key, value) ? $"{key}={value}" : null);
        output.Text("role"u8, Role);
        output.Text("subscribes"u8, Subscribes);
        output.Text("handles"u8, Handles);
        output.Integer("bucket"u8, (long?)Bucket);
        output.Close('}');
    }

    private static bool Covers(string? pattern, string? topic) => pattern is null || (topic is not null && Topics.Matches(pattern, topic));
}

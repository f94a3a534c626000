using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>The part of a member's announcement that services use: its name and tags, and the topics that it subscribes to and handles.</summary>
/// <param name="Run">A random number that identifies the member's process.</param>
/// <param name="Version">Increases with each change during that run.</param>
internal sealed record MemberProfile(long Run, long Version)
{
    /// <summary>Limits of a peer's subscription groups, so that one pattern for each always fits into an announcement.</summary>
    public const int MaxGroups = 32, MaxGroupBytes = 512;

    // Keeps an encrypted announcement with a full path below the 8 KiB that older versions accept.
    private const int MaxPatternBytes = 1200;
    private const int MaxPatterns = 512, MaxProblems = 32, MaxProblemLength = 32;

    private static readonly JsonFieldNames Names = new(
        "run", "version", "name", "tags", "topics", "handlers", "state", "modes", "problems", "summary", "temporary", "subscribers", "registry",
        "spreading", "durable");

    public static ImmutableSortedDictionary<string, string> NoTags { get; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public string? Name { get; init; }

    /// <summary>In a managed network, its roles. They are taken from the roster, and never sent.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>Whether the member has a state directory, and so can receive durable messages.</summary>
    public bool HasState { get; init; }

    /// <summary>For a member without a state directory: whether one of its subscriptions accepts durable messages.</summary>
    public bool HasDurableSubscription { get; init; }

    /// <summary>Whether the member has declared that it is not expected back once it has left.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>The codes of its problems, for the member table at its servers.</summary>
    public ImmutableArray<string> Problems { get; init; } = [];

    public ImmutableSortedDictionary<string, string> Tags { get; init; } = NoTags;

    public ImmutableArray<TopicInterest> Subscriptions { get; init; } = [];

    public ImmutableArray<TopicInterest> Handlers { get; init; } = [];

    /// <summary>Whether some patterns were merged into wider ones. The member then answers <see cref="SessionMessage.FollowInterests"/>.</summary>
    public bool IsSummary { get; init; }

    /// <summary>The digest of the durable subscribers that it has stored; null if it knows none, and has no use for them.</summary>
    public long? RegistryDigest { get; init; }

    /// <summary>For a server: whether some member still lacks a registration that it has. Its leaves cannot see that themselves.</summary>
    public bool IsSpreading { get; init; }

    /// <summary>Whether a list of patterns fits into an announcement.</summary>
    public static bool Fits(ImmutableArray<TopicInterest> interests)
    {
        IEnumerable<string> texts = interests.Select(interest => interest.ToString()).Concat(ModesOf(interests)).Concat(SubscribersOf(interests));
        return interests.Length <= MaxPatterns && texts.Sum(text => RawJson.FromString(text).Utf8.Length + 1) <= MaxPatternBytes;
    }

    public static bool TryRead(RawJson json, [NotNullWhen(true)] out MemberProfile? profile)
    {
        profile = null;
        var fields = new JsonFieldReader(json, Names, stackalloc JsonSlice[Names.Count]);
        long run = fields.Integer("run", 0), version = fields.Integer("version", 0);
        string? name = fields.OptionalText("name", Labels.MaxNameLength);
        ImmutableArray<string> tags = fields.Texts("tags", Labels.MaxTags, Labels.MaxTagBytes);
        ImmutableArray<string> topics = fields.Texts("topics", MaxPatterns, ProtocolLimits.MaxTextLength);
        ImmutableArray<string> handlers = fields.Texts("handlers", MaxPatterns, ProtocolLimits.MaxTextLength);
        ImmutableArray<string> modes = fields.Texts("modes", MaxPatterns, ProtocolLimits.MaxTextLength);
        ImmutableArray<string> problems = fields.Texts("problems", MaxProblems, MaxProblemLength);
        ImmutableArray<string> subscribers = fields.Texts("subscribers", MaxPatterns, ProtocolLimits.MaxTextLength);
        long? registryDigest = fields.OptionalInteger("registry", 0);
        bool isSpreading = fields.OptionalBoolean("spreading") == true;
        bool hasState = fields.OptionalBoolean("state") == true;
        bool isSummary = fields.OptionalBoolean("summary") == true;
        bool isTemporary = fields.OptionalBoolean("temporary") == true;
        bool hasDurableSubscription = fields.OptionalBoolean("durable") == true;
        if (!fields.Done(out _) || (name is not null && Labels.ValidateName(name) is not null) || !tags.All(tag => tag.Contains('=')))
            return false;
        ImmutableSortedDictionary<string, string> pairs =
            NoTags.SetItems(tags.Select(tag => tag.Split('=', 2)).Select(parts => KeyValuePair.Create(parts[0], parts[1])));
        if (Labels.ValidateTags(pairs) is not null)
            return false;
        profile = new(run, version)
        {
            Name = name,
            Tags = pairs,
            HasState = hasState,
            HasDurableSubscription = hasDurableSubscription,
            IsTemporary = isTemporary,
            Problems = problems.RemoveAll(code => !code.All(letter => char.IsAsciiLetterLower(letter) || letter == '_')),
            IsSummary = isSummary,
            Subscriptions = Parse(topics, modes),
            Handlers = ParseHandlers(handlers, subscribers),
            RegistryDigest = registryDigest,
            IsSpreading = isSpreading,
        };
        return true;
    }

    public bool IsSameVersion(MemberProfile? other) => other?.Run == Run && other.Version == Version;

    public RawJson ToJson()
    {
        var output = new JsonOutput(256);
        output.Open('{');
        output.Integer("run"u8, Run);
        output.Integer("version"u8, Version);
        if (Name is not null)
            output.Text("name"u8, Name);
        output.Texts("tags"u8, [.. Tags.Select(tag => $"{tag.Key}={tag.Value}")]);
        output.Texts("topics"u8, [.. Subscriptions.Select(interest => interest.ToString())]);
        output.Texts("modes"u8, ModesOf(Subscriptions));
        output.Texts("handlers"u8, [.. Handlers.Select(interest => interest.ToString())]);
        output.Texts("subscribers"u8, SubscribersOf(Handlers));
        output.Integer("registry"u8, RegistryDigest);
        if (IsSpreading)
            output.Boolean("spreading"u8, true);
        if (IsSummary)
            output.Boolean("summary"u8, true);
        output.Texts("problems"u8, Problems);
        if (HasState)
            output.Boolean("state"u8, true);
        if (HasDurableSubscription)
            output.Boolean("durable"u8, true);
        if (IsTemporary)
            output.Boolean("temporary"u8, true);
        output.Close('}');
        return new(output.ToArray());
    }

    // Entries in an unknown syntax are skipped, so that a later version can extend it.
    private static ImmutableArray<TopicInterest> Parse(ImmutableArray<string> texts, ImmutableArray<string> modes) =>
        [.. texts.Select((text, index) => TopicInterest.Parse(text, modes.ElementAtOrDefault(index) ?? "")).OfType<TopicInterest>()];

    private static ImmutableArray<TopicInterest> ParseHandlers(ImmutableArray<string> texts, ImmutableArray<string> subscribers) =>
        [.. texts.Select((text, index) => ParseHandler(text, subscribers.ElementAtOrDefault(index))).OfType<TopicInterest>()];

    private static TopicInterest? ParseHandler(string text, string? subscriber)
    {
        var handler = TopicInterest.Parse(text, mode: "");
        bool isReplica = handler is not null && !string.IsNullOrEmpty(subscriber) && TopicInterest.ValidateSubscriber(subscriber) is null;
        return isReplica ? handler! with { Subscriber = subscriber } : handler;
    }

    private static ImmutableArray<string> SubscribersOf(ImmutableArray<TopicInterest> interests) =>
        interests.Any(interest => interest.Subscriber is not null) ? [.. interests.Select(interest => interest.Subscriber ?? "")] : [];

    private static ImmutableArray<string> ModesOf(ImmutableArray<TopicInterest> interests) =>
        interests.Any(interest => interest.Mode.Length > 0) ? [.. interests.Select(interest => interest.Mode)] : [];
}

using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Selects members by name, id, tag or role. A <see cref="PeerId"/> converts to it implicitly.</summary>
[SuppressMessage("Naming", "CA1716", Justification = "It is named for how calls read: AskAsync(To.Name(…), …).")]
public readonly record struct To
{
    private const string RolePrefix = "role:", SubscriberPrefix = "subscriber:", AllSubscribers = "*";

    /// <summary>Any member: a request goes to one that handles its topic.</summary>
    public static To Any => default;

    /// <summary>Every member. A durable message goes to each of them. Other calls treat it like <see cref="Any"/>.</summary>
    public static To All => new() { IsAll = true };

    /// <summary>
    /// Every durable subscriber of the topic (<see cref="ReceiveOptions.Subscriber"/>). Each gets the event at one of its replicas, even if it is
    /// off now. Only durable messages take it.
    /// </summary>
    public static To Subscribers => new() { SubscriberName = AllSubscribers };

    internal bool IsAll { get; private init; }

    internal string? MemberName { get; private init; }

    internal PeerId? MemberId { get; private init; }

    /// <summary>Whether the selection means one particular member.</summary>
    internal bool IsSingle => MemberName is not null || MemberId is not null;

    /// <summary>The name of one subscriber, <c>*</c> for <see cref="Subscribers"/>, and otherwise null.</summary>
    internal string? SubscriberName { get; private init; }

    /// <summary>Whether it is <see cref="Subscribers"/>, or one of them.</summary>
    internal bool IsForSubscribers => SubscriberName is not null;

    /// <summary>As queues list it: a name, an id, <c>key=value</c>, <c>role:name</c>, <c>subscriber:name</c>, or <c>*</c> for any member.</summary>
    internal string Label => this switch
    {
        { MemberName: { } name } => name,
        { MemberId: { } id } => id.ToString(),
        { RequiredTag: var (key, value) } => $"{key}={value}",
        { RequiredRole: { } role } => RolePrefix + role,
        { SubscriberName: { } subscriber } => SubscriberPrefix + subscriber,
        _ => "*",
    };

    internal string? RequiredRole { get; private init; }

    private (string Key, string Value)? RequiredTag { get; init; }

    /// <inheritdoc cref="Peer" />
    public static implicit operator To(PeerId id) => Peer(id);

    /// <summary>The member with this id.</summary>
    public static To Peer(PeerId id) => new() { MemberId = id };

    /// <summary>The member that announces this name, which is case-sensitive. Names are proven only in a managed network.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static To Name(string name) =>
        Labels.ValidateName(name) is { } error ? throw new MeshException(MeshErrors.BadName, error) : new() { MemberName = name };

    /// <summary>The members that announce this tag. The key ignores case; the value does not, except for true and false.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static To Tag(string key, string value) => Labels.ValidateTags([new(key, value)]) is { } error
        ? throw new MeshException(MeshErrors.BadName, error)
        : new() { RequiredTag = (key, value) };

    /// <summary>The members that have this role in a managed network. Elsewhere it selects none, and the peer reports a problem.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static To Role(string role) => RosterNames.ValidateRole(role) is { } error
        ? throw new MeshException(MeshErrors.BadName, error)
        : new() { RequiredRole = Labels.NormalizeName(role) };

    /// <summary>In the queries of <see cref="IMeshQueue"/>, the events for one subscriber. To send an event, use <see cref="Subscribers"/>.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static To Subscriber(string name) => TopicInterest.ValidateSubscriber(name) is { } error
        ? throw new MeshException(MeshErrors.BadName, error)
        : new() { SubscriberName = Labels.NormalizeName(name) };

    /// <summary>Reads 40 hexadecimal characters as an id, and any other text as a name.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static To Parse(string nameOrId) => PeerId.TryParse(nameOrId, out PeerId id) ? Peer(id) : Name(nameOrId);

    /// <summary>Describes the selection, for example <c>member named 'edge-1'</c>.</summary>
    public override string ToString() => MemberName is { } name ? $"member named '{name}'"
        : MemberId is { } id ? $"member {id}"
        : RequiredTag is var (key, value) ? $"member with tag {key}={value}"
        : RequiredRole is { } role ? $"member with role '{role}'"
        : SubscriberName is AllSubscribers ? "subscriber"
        : SubscriberName is { } subscriber ? $"replica of the subscriber '{subscriber}'"
        : "member";

    /// <summary>Reads the <see cref="Label"/> of a selection that is not one member.</summary>
    internal static To ParseGroup(string label) => label.Split('=', 2) is [var key, var value] ? Tag(key, value)
        : label.StartsWith(RolePrefix, StringComparison.Ordinal) ? Role(label[RolePrefix.Length..])
        : label.StartsWith(SubscriberPrefix, StringComparison.Ordinal) ? ParseSubscriber(label[SubscriberPrefix.Length..])
        : Any;

    /// <summary>Reads a <see cref="SubscriberName"/>.</summary>
    internal static To ParseSubscriber(string name) => name == AllSubscribers ? Subscribers : Subscriber(name);

    /// <inheritdoc cref="Labels.NormalizeName" />
    internal static string? NormalizeName(string? name) => name is null ? null : Labels.NormalizeName(name);

    /// <summary>The error for a message that is sent to <see cref="Subscriber"/>.</summary>
    internal MeshException OnlyForQueries() => new(MeshErrors.BadContent, $"'{Label}' only selects in queries; send the event to To.Subscribers");

    /// <summary>The work queue with the same members, which is <see cref="Any"/> unless it has a tag, a role or a subscriber.</summary>
    internal To AsWorkQueue() => new() { RequiredTag = RequiredTag, RequiredRole = RequiredRole, SubscriberName = SubscriberName };

    /// <summary>The members that a leaf has to learn in order to make this selection.</summary>
    /// <param name="topic">The topic that they handle, or null. It is ignored for one member, whose missing handler must be reported.</param>
    internal MemberSelector ToSelector(string? topic = null) => new()
    {
        Id = MemberId, Name = MemberName, Tag = RequiredTag is var (key, value) ? new(key, value) : null, Role = RequiredRole,
        Handles = IsSingle ? null : topic,
    };

    internal bool Matches(MeshMember member) => Matches(member.PeerId, member.Name, member.Tags, member.Roles);

    internal bool Matches(PeerId id, MemberProfile? profile) => SubscriberName is { } subscriber
        ? profile?.Handlers.Any(handler => handler.Subscriber == subscriber) == true
        : Matches(id, profile?.Name, profile?.Tags ?? MemberProfile.NoTags, profile?.Roles);

    internal bool Matches(PeerId id, string? name, IReadOnlyDictionary<string, string> tags, IReadOnlyList<string>? roles = null) =>
        MemberName is not null ? Labels.NameComparer.Equals(MemberName, name)
        : MemberId is { } wanted ? wanted.SameBytes(id)
        : RequiredRole is { } role ? roles?.Contains(role) == true
        : RequiredTag is var (key, value) ? Labels.HasTag(tags, key, value)
        : !IsForSubscribers;
}

using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The names of the services that accept byte streams. A profile announces each as a handler of a reserved topic.</summary>
internal static class ServiceNames
{
    /// <summary>Akka.Remote, which has a listener and a policy rule of its own.</summary>
    public const string Remoting = "akka.remote";

    /// <summary>The topics of the requests that every member answers without announcing them. No service can have their names.</summary>
    public const string Ping = Prefix + "/ping", Administration = Prefix + "/admin", Address = Prefix + "/address";

    private const string Prefix = "$service.";
    private const int MaxLength = 64;

    /// <summary>Returns why the text is not a service name, or null if it is one.</summary>
    public static string? Validate(string? service) =>
        service is Remoting ? $"the service name '{Remoting}' is reserved; choose another"
        : service is null or { Length: > MaxLength } || service.AsSpan().ContainsAny('/', '=') || Topics.Validate(Prefix + service, false) is not null
            ? $"service name {Labels.Quote(service ?? "")} must have 1 to {MaxLength} characters without white space or /=*> , such as 'ssh'"
        : null;

    /// <exception cref="MeshException">It is not a service name.</exception>
    public static string Check(string service) => Validate(service) is { } error ? throw new MeshException(MeshErrors.BadTopic, error) : service;

    public static bool IsBuiltIn(string? topic) => topic is Ping or Administration or Address;

    public static string TopicOf(string service) => Prefix + service;

    public static bool IsService(string topic) => topic.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The name of a handler's topic in the policy and in error messages: the topic itself, or the service that it announces.</summary>
    public static string SubjectOf(string topic) => IsService(topic) ? topic[Prefix.Length..] : topic;

    /// <summary>Whether a member announces the service, and not only a request handler whose wildcard happens to match.</summary>
    public static bool IsAnnounced(MemberProfile profile, string service) =>
        profile.Handlers.Any(handler => IsService(handler.Pattern) && Topics.Matches(handler.Pattern, TopicOf(service)));
}

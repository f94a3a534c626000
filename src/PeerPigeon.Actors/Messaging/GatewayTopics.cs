namespace PeerPigeon.Actors.Messaging;

/// <summary>The requests that the gateways for web pages send each other. The application's wildcard handlers never get them.</summary>
internal static class GatewayTopics
{
    /// <summary>Asks for the users of a gateway's pages.</summary>
    public const string Users = Prefix + "users";

    /// <summary>Tells the gateways that show presence to ask for the users again.</summary>
    public const string UsersChanged = Prefix + "users-changed";

    /// <summary>Disconnects the pages of a user.</summary>
    public const string Revoke = Prefix + "revoke";

    private const string Prefix = "$pages.";

    public static bool Includes(string topic) => topic.StartsWith(Prefix, StringComparison.Ordinal);
}

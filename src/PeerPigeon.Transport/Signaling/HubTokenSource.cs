namespace PeerPigeon.Transport;

/// <summary>Provides the access token for one or more hubs. It is read again for each connection, because tokens expire.</summary>
/// <param name="allowedHubs">The hubs that may receive the token; if empty, every hub that the peer connects to.</param>
/// <param name="read">Returns the current token.</param>
internal sealed class HubTokenSource(IReadOnlyCollection<Uri> allowedHubs, Func<CancellationToken, ValueTask<string?>> read)
{
    /// <summary>The token for a hub; null if there is none, or the hub may not receive it.</summary>
    /// <exception cref="SignalingException">The token is not a valid header value. The message does not quote it.</exception>
    public async ValueTask<string?> ReadAsync(Uri hub, CancellationToken stop)
    {
        if (allowedHubs.Count > 0 && !allowedHubs.Any(owner => IsSameOrigin(owner, hub)))
            return null;
        string? token = await read(stop);
        return token is null || (token.Length > 0 && token.All(static c => c is > ' ' and < '\x7f'))
            ? token
            : throw new SignalingException($"the token for hub {hub.IdnHost} is empty, or contains white space or non-ASCII characters; give the hub's token as it is");
    }

    // TLS and plaintext count as different origins, because an eavesdropper would get the token.
    private static bool IsSameOrigin(Uri one, Uri other) =>
        one.IdnHost.Equals(other.IdnHost, StringComparison.OrdinalIgnoreCase) && one.Port == other.Port && IsSecure(one) == IsSecure(other);

    private static bool IsSecure(Uri hub) => hub.Scheme is "wss" or "https";
}

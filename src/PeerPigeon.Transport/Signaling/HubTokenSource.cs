namespace PeerPigeon.Transport;

/// <summary>Provides the access token for one or more hubs. It is read again for each connection, because tokens expire.</summary>
/// <param name="mayReceive">Decides at each connection whether the hub gets the token.</param>
/// <param name="read">Returns the current token.</param>
internal sealed class HubTokenSource(Func<Uri, bool> mayReceive, Func<CancellationToken, ValueTask<string?>> read)
{
    /// <summary>The token for a hub; null if there is none, or the hub may not receive it.</summary>
    /// <exception cref="SignalingException">The token is not a valid header value. The message does not quote it.</exception>
    public async ValueTask<string?> ReadAsync(Uri hub, CancellationToken stop)
    {
        if (!mayReceive(hub))
            return null;
        string? token = await read(stop);
        return token is null || (token.Length > 0 && token.All(static c => c is > ' ' and < '\x7f'))
            ? token
            : throw new SignalingException($"the token for hub {hub.IdnHost} is empty, or contains white space or non-ASCII characters; give the hub's token as it is");
    }
}

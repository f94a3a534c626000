using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

// The low priority leaves every call that fits an overload with PeerId and JToken bound to that overload.
public partial interface IPeerPigeonMesh
{
    /// <summary>The members, invitations and policy, if the home network is managed.</summary>
    MeshRoster Roster { get; }

    /// <summary>
    /// Prefer <see cref="AskAsync{TReply}(To, string, object?, CancellationToken)"/>, unless you need browser peers. Sends any value as JSON to a
    /// member selected by name or id. Read it with <see cref="MeshMessage.GetContent{T}"/>.
    /// </summary>
    /// <exception cref="MeshException">As for <see cref="ResolveAsync"/> and the overload that takes an id.</exception>
    [OverloadResolutionPriority(-1)]
    async Task<SentDirectMessage> SendDirectMessageAsync<T>(
        To to, T content, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        JToken json = ApplicationJson.ToToken(content);
        return await SendDirectMessageAsync(await IdOfAsync(to, cancellationToken), json, options, cancellationToken);
    }

    /// <summary>Sends bytes to a neighbour selected by name or id.</summary>
    /// <exception cref="MeshException">As for <see cref="ResolveAsync"/> and the overload that takes an id.</exception>
    [OverloadResolutionPriority(-1)]
    async Task SendBinaryAsync(To to, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken = default) =>
        await SendBinaryAsync(await IdOfAsync(to, cancellationToken), bytes, cancellationToken);

    /// <summary>Sends a stream to a member selected by name or id.</summary>
    /// <exception cref="MeshException">As for <see cref="ResolveAsync"/> and the overload that takes an id.</exception>
    [OverloadResolutionPriority(-1)]
    async Task<SentStream> SendStreamAsync(
        To to, Stream content, StreamOptions? options = null, IProgress<StreamProgress>? progress = null,
        CancellationToken cancellationToken = default) =>
        await SendStreamAsync(await IdOfAsync(to, cancellationToken), content, options, progress, cancellationToken);

    private async ValueTask<PeerId> IdOfAsync(To to, CancellationToken cancellationToken) => to.MemberId ?? await ResolveAsync(to, cancellationToken);
}

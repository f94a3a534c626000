using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Requests among the gateways of one network.</summary>
internal static class Replicas
{
    // The replicas need not share the application's serializer.
    private static readonly ReceiveOptions Receive = new() { Serializer = PayloadSerializer.NewtonsoftJson, AcceptDurable = false };

    public static IAsyncDisposable Handle<T>(IPeerPigeonMesh mesh, string topic, Func<string, T> answer) =>
        mesh.Handle<string, T>(topic, (request, _) => Task.FromResult(answer(request)), Receive);

    /// <summary>The outcome at each gateway, including this one. A member that only has a wildcard handler, or is stopping, is left out.</summary>
    public static async Task<List<MemberReply<T>>> AskAsync<T>(
        IPeerPigeonMesh mesh, string topic, string request, TimeSpan timeout, CancellationToken stop)
    {
        CallOptions call = new() { Serializer = Receive.Serializer, Timeout = timeout };
        try
        {
            IAsyncEnumerable<MemberReply<T>> replies = mesh.AskAllAsync<T>(To.All, topic, request, call, stop);
            return await replies.Where(reply => reply.Error?.Code != MeshErrors.NoHandler).ToListAsync(stop);
        }
        catch (MeshException error) when (error.Code == MeshErrors.HomeAway)
        {
            // During a fallback, a request fails if this peer has no handler for it. The peer has fallen back because it was alone.
            return [];
        }
    }
}

using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore;

/// <summary>Sends and manages durable messages with JSON content, shared by JSON Lines and the HTTP API.</summary>
/// <param name="remote">Another member's queue, to manage instead of the peer's own.</param>
internal sealed class QueueCommands(IPeerPigeonMesh mesh, TimeProvider time, IMeshQueue? remote = null)
{
    // A page with contents ends early once it has this size.
    private const int MaxContentBytes = 4 << 20;

    public IPeerPigeonMesh Mesh => mesh;

    private IMeshQueue Queue => remote ?? mesh.Queue;

    public async Task<EnqueuedBody> EnqueueAsync(EnqueueRequest request, CancellationToken stop) => EnqueuedBody.Of(await mesh.EnqueueAsync(
        QueueFields.Addressee(request), request.Topic, request.Content!.Token.For(mesh),
        QueueFields.RequiredLifetime(request), QueueFields.EnqueueOptions(request), stop));

    public async Task<EnqueuedBody> EnqueueAllAsync(EnqueueRequest request, CancellationToken stop) => EnqueuedBody.Of(await mesh.EnqueueAllAsync(
        QueueFields.Addressee(request), request.Topic, request.Content!.Token.For(mesh),
        QueueFields.RequiredLifetime(request), QueueFields.EnqueueOptions(request), stop));

    public async Task<QueueUsageBody> UsageAsync(CancellationToken stop) =>
        QueueUsageBody.Of(await Queue.GetUsageAsync(stop), new ReplicaNames(mesh));

    public async Task<JObject> WaitUntilSubscribedAsync(CancellationToken stop)
    {
        await Queue.WaitUntilSubscribedAsync(stop);
        return new() { ["subscribed"] = true };
    }

    public async Task<UnsubscribedBody> UnsubscribeAsync(UnsubscribeRequest request, CancellationToken stop)
    {
        string subscriber = request.Subscriber;
        IReadOnlyList<string> topics = await Queue.DeleteSubscriberAsync(subscriber, request.Topic, stop);
        return new(subscriber, [.. topics]);
    }

    public async Task<ReplayChangeBody> ReplayAsync(ReplayRequest request, CancellationToken stop)
    {
        switch (request)
        {
            case { Cancel: true, Since: null, Again: false }:
                return new(request.Subscriber, await Queue.CancelReplayAsync(request.Subscriber, stop) ? "cancelled" : "none");
            case { Cancel: false, Since: { } since }:
                await Queue.ReplayAsync(request.Subscriber, DateTimeOffset.FromUnixTimeMilliseconds(since), request.Again, stop);
                return new(request.Subscriber, "requested");
            default:
                throw new MeshException(MeshErrors.BadCommand, "give either 'since', perhaps with 'again', or only 'cancel'");
        }
    }

    public async Task<QueuePageBody> ListAsync(MessagesQuery request, CancellationToken stop)
    {
        QueueQuery query = QueueFields.Query(request);
        // The extra message shows whether another page follows.
        IReadOnlyList<QueuedMessage> found = await Queue.ListAsync(query with { Limit = query.Limit + 1 }, stop);
        List<QueuedBody> messages = [];
        long bytes = 0;
        bool withContent = request.Content;
        foreach (QueuedMessage message in found.Take(query.Limit).TakeWhile(_ => bytes < MaxContentBytes))
        {
            QueuedBody body = withContent ? await WithContentAsync(message, stop) : QueuedBody.Of(message);
            bytes += withContent ? JsonText.Of(BodyJson.ToOutput(body)).Length : 0;
            messages.Add(body);
        }

        return new([.. messages], Next: found.Count > messages.Count ? messages[^1].MessageId : null);
    }

    /// <summary>Describes one message, after waiting up to <c>wait</c> seconds for its outcome.</summary>
    public async Task<QueuedBody> GetAsync(QueuedQuery query, CancellationToken stop)
    {
        string messageId = query.MessageId;
        if (query.Wait is { } seconds)
        {
            using CancellationTokenSource timeout = new(TimeSpan.FromSeconds(seconds), time);
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
            // However the wait ends, the next call reports the state or the error.
            await mesh.WaitForReceiptAsync(messageId, waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await WithContentAsync(await Queue.GetAsync(messageId, stop), stop);
    }

    public async Task<QueueStateBody> CancelAsync(QueuedRequest request, CancellationToken stop)
    {
        string id = request.MessageId;
        return Changed(id, await Queue.CancelAsync(id, stop));
    }

    public async Task<QueueStateBody> RejectAsync(QueuedRequest request, CancellationToken stop)
    {
        string id = request.MessageId;
        await Queue.RejectAsync(id, stop);
        return Changed(id, QueueState.Rejected);
    }

    public async Task<RetriedBody> RetryAsync(RetryRequest request, CancellationToken stop)
    {
        string[] lifetime = MessagingFields.Given(("expiresInSeconds", request.ExpiresInSeconds), ("noExpiry", request.NoExpiry));
        if (QueueFields.FailedMessages(request, defaultState: QueueFields.Failed, lifetime) is { } query)
            return new(Retried: await Queue.RetryAllAsync(query, QueueFields.Lifetime(request.ExpiresInSeconds, request.NoExpiry), stop));
        await Queue.RetryAsync(request.MessageId!, stop);
        return new(request.MessageId, QueueState.Waiting.ToText());
    }

    public async Task<PurgedBody> PurgeAsync(PurgeRequest request, CancellationToken stop)
    {
        if (QueueFields.FailedMessages(request, defaultState: QueueFields.Dead) is { } query)
            return new(await Queue.PurgeFailedAsync(query, stop));
        await Queue.PurgeAsync(request.MessageId!, stop);
        return new(Purged: 1);
    }

    public async Task<DecryptedBody> DecryptAsync(DecryptRequest request, CancellationToken stop)
    {
        using EcdsaPeerKey key = ImportKey(request.Key);
        return new(await Queue.DecryptAsync(key, stop));
    }

    private static EcdsaPeerKey ImportKey(string text)
    {
        try
        {
            return EcdsaPeerKey.Import(Convert.FromBase64String(text));
        }
        catch (Exception error) when (error is FormatException or CryptographicException)
        {
            throw new MeshException(MeshErrors.BadCommand, "'key' is not a peer key; use the field 'key' of the replaced machine's peer.json");
        }
    }

    private static QueueStateBody Changed(string id, QueueState state) => new(id, state.ToText());

    private async Task<QueuedBody> WithContentAsync(QueuedMessage message, CancellationToken stop)
    {
        var body = QueuedBody.Of(message);
        try
        {
            return message.HasContent ? body.With(await Queue.GetContentAsync(message.MessageId, stop)) : body;
        }
        catch (MeshException error) when (error.Code is MeshErrors.NotFound or MeshErrors.BadContent)
        {
            return body with { HasContent = false };      // it has been handled meanwhile, or is damaged
        }
    }
}

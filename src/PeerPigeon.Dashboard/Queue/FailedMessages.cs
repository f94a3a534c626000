using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Actions;
using PeerPigeon.Dashboard.Display;

namespace PeerPigeon.Dashboard.Queue;

/// <summary>Resends or purges the failed messages that match a filter. It touches only those that it has counted in its question.</summary>
internal sealed class FailedMessages(IReadOnlyList<IMeshQueue> queues, MessageFilter filter, ActionRunner actions)
{
    // Calls that are made together share a commit.
    private const int CallsAtOnce = 256;

    public Task<string> ResendAsync() =>
        RunAsync("Resend", "Resent", "They are enqueued again, in their order.", one => one.Queue.RetryAsync(one.MessageId));

    public Task<string> PurgeAsync() =>
        RunAsync("Purge", "Purged", "They are deleted. This cannot be undone.", one => one.Queue.PurgeAsync(one.MessageId));

    private async Task<string> RunAsync(string verb, string done, string effect, Func<Failed, Task> change)
    {
        Failed[] found = await queues.ToAsyncEnumerable()
            .SelectMany(queue => filter.FindFailedAsync(queue).Select(message => new Failed(queue, message.MessageId))).ToArrayAsync();
        if (found.Length == 0)
            return $"There are no failed messages{filter.Description}.";
        string counted = StatusText.Count(found.Length, "failed message");
        string rooms = queues.Count > 1 ? $" in {queues.Count} rooms" : "";
        await actions.ConfirmAsync($"{verb} {counted}?", $"This covers the failed messages{filter.Description}{rooms}. {effect}", verb);

        var changed = 0;
        Exception? refusal = null;
        foreach (Failed[] chunk in found.Chunk(CallsAtOnce))
        {
            Task[] calls = [.. chunk.Select(change)];
            await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            changed += calls.Count(call => call.IsCompletedSuccessfully);
            refusal ??= calls.FirstOrDefault(call => call.IsFaulted)?.Exception!.InnerException;
        }

        return changed == found.Length
            ? $"{done} {counted}."
            : throw new MeshException(MeshErrors.Conflict, $"{done} {changed} of {counted}. The first refusal: {refusal?.Message}");
    }

    private sealed record Failed(IMeshQueue Queue, string MessageId);
}

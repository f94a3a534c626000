using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Actions;
using PeerPigeon.Dashboard.Display;

namespace PeerPigeon.Dashboard.Queue;

/// <summary>Resends or purges the failed messages that match a filter. It touches only those that it has counted in its question.</summary>
internal sealed class FailedMessages(IMeshQueue queue, MessageFilter filter, ActionRunner actions)
{
    // Calls that are made together share a commit.
    private const int CallsAtOnce = 256;

    public Task<string> ResendAsync() =>
        RunAsync("Resend", "Resent", "They are enqueued again, in their order.", id => queue.RetryAsync(id, CancellationToken.None));

    public Task<string> PurgeAsync() =>
        RunAsync("Purge", "Purged", "They are deleted. This cannot be undone.", id => queue.PurgeAsync(id, CancellationToken.None));

    private async Task<string> RunAsync(string verb, string done, string effect, Func<string, Task> change)
    {
        string[] ids = await filter.FindFailedAsync(queue);
        if (ids.Length == 0)
            return $"There are no failed messages{filter.Description}.";
        string counted = StatusText.Count(ids.Length, "failed message");
        await actions.ConfirmAsync($"{verb} {counted}?", $"This covers the failed messages{filter.Description}. {effect}", verb);

        var changed = 0;
        Exception? refusal = null;
        foreach (string[] chunk in ids.Chunk(CallsAtOnce))
        {
            Task[] calls = [.. chunk.Select(change)];
            await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            changed += calls.Count(call => call.IsCompletedSuccessfully);
            refusal ??= calls.FirstOrDefault(call => call.IsFaulted)?.Exception!.InnerException;
        }

        return changed == ids.Length
            ? $"{done} {counted}."
            : throw new MeshException(MeshErrors.Conflict, $"{done} {changed} of {counted}. The first refusal: {refusal?.Message}");
    }
}

using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Documents;

/// <summary>Reads, changes and writes a document, and repeats that if another write comes first. It is thread-safe.</summary>
/// <remarks>This peer's updates of one document take turns, because all but one would otherwise have to start again.</remarks>
internal sealed class DocumentUpdates
{
    private const int MaxAttempts = 100;

    private readonly Dictionary<(BucketName Bucket, string Name), Task> _lastUpdates = [];

    public async Task<DocumentUpdate> RunAsync(
        StorageCalls storage, string name, Func<JToken?, JToken?> change, StoreOptions options, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(change);
        (BucketName, string) key = (storage.Scope, name);
        TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task previous;
        lock (_lastUpdates)
        {
            previous = _lastUpdates.GetValueOrDefault(key, Task.CompletedTask);
            _lastUpdates[key] = ended.Task;
        }

        try
        {
            await previous.WaitAsync(cancel);
            return await UpdateAsync(storage, name, change, options, cancel);
        }
        finally
        {
            lock (_lastUpdates)
            {
                if (_lastUpdates.GetValueOrDefault(key) == ended.Task)
                    _lastUpdates.Remove(key);
            }

            ended.SetResult();
        }
    }

    private static async Task<DocumentUpdate> UpdateAsync(
        StorageCalls storage, string name, Func<JToken?, JToken?> change, StoreOptions options, CancellationToken cancel)
    {
        DocumentOptions target = new() { Space = options.Space };
        Document? before = await storage.GetAsync(name, target, cancel);
        for (var attempt = 1; ; attempt++)
        {
            if (options.IfVersion is { } expected && expected != VersionOf(before))
                return new(before, IsConflict: true);
            if (change(before?.Value.DeepClone()) is not { } value)
                return new(before, IsConflict: false);
            RequireNoConflicts(name, before);

            try
            {
                return new(await storage.StoreAsync(name, value, GuardOf(before, options), cancel), IsConflict: false);
            }
            catch (MeshException error) when (error.Code == MeshErrors.Conflict && attempt < MaxAttempts)
            {
                Document? now = await storage.GetAsync(name, target, cancel);
                RequireNoConflicts(name, now);

                // The obstacle is then a version that is still arriving, or a document of that name in another space.
                if (VersionOf(now) == VersionOf(before))
                    throw;
                before = now;
            }
        }
    }

    private static string VersionOf(Document? document) => document?.Version ?? "";

    // An existing document keeps its space, and its expiry unless the caller gives another one.
    private static StoreOptions GuardOf(Document? before, StoreOptions options) => before is null
        ? options with { IfVersion = "" }
        : options with { IfVersion = before.Version, SeenConflicts = [], KeepsExpiry = true };

    private static void RequireNoConflicts(string name, Document? document)
    {
        if (document is not { Conflicts.IsEmpty: false })
            return;
        throw new MeshException(
            MeshErrors.Conflict,
            $"document '{name}' has concurrent versions ({document.Conflicts.Length}), which an update would erase; merge its Conflicts and "
            + "write the result with StoreAsync, or use a map, set or counter");
    }
}

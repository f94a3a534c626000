using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Waits for a changed setting to appear in the status, because a mesh applies settings asynchronously.</summary>
internal static class MeshSettling
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>Allows or forbids fallback, and completes when the choice is in effect and saved.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.StoreFull"/>: it cannot be saved.</exception>
    public static async Task ChooseFallbackAsync(this IPeerPigeonMesh mesh, bool allow, TimeProvider time, CancellationToken stop = default)
    {
        await mesh.SettleAsync(() => mesh.SetAllowGlobalFallback(allow), status => status.AllowGlobalFallback == allow, time, stop);
        if (mesh is PeerPigeonMesh peer)
            await peer.SaveFallbackChoiceAsync(stop);
    }

    /// <summary>Calls <paramref name="set"/>, and completes when the status shows the change, or after a short timeout.</summary>
    public static async Task SettleAsync(
        this IPeerPigeonMesh mesh, Action set, Func<MeshStatus, bool> shows, TimeProvider time, CancellationToken stop = default)
    {
        TaskCompletionSource settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        void OnChange(object? sender, MeshStatusChanged change)
        {
            if (shows(change.Status))
                settled.TrySetResult();
        }

        mesh.StatusChanged += OnChange;
        try
        {
            set();
            if (!shows(mesh.GetStatus()))
                await Task.WhenAny(settled.Task, Task.Delay(MaxWait, time, stop));
        }
        finally
        {
            mesh.StatusChanged -= OnChange;
        }
    }
}

using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Logs disk failures: the first immediately, and later ones as one summary per minute.</summary>
/// <remarks>A failing disk fails every commit of every shard, which would flood the log.</remarks>
internal sealed class DiskWarnings(NetworkName network, IActorClock clock, ILoggingAdapter log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private string _lastError = "";
    private long _failures;

    /// <summary>A commit failed.</summary>
    public void OnFailed(string error)
    {
        _lastError = error;
        _failures++;
        if (!clock.IsRunning("warn"))
            Warn();
    }

    private void Warn()
    {
        if (_failures == 0)
            return;
        MeshLog.RecordsNotDurable.To(log, network, _failures, _lastError);
        _failures = 0;
        clock.Once("warn", Pause, Warn);
    }
}

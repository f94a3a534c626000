using System.Globalization;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Logs members whose clocks are far from this peer's, each once an hour.</summary>
/// <param name="mesh">Has the clocks of the members.</param>
internal sealed class ClockWarnings(MeshContext mesh, ILoggingAdapter log, IActorClock clock)
{
    // Limits the output when this peer's own clock is wrong and every member differs.
    private const int MaxPerHour = 16;

    private static readonly TimeSpan Every = TimeSpan.FromHours(1);

    private readonly HashSet<PeerIdentity> _warned = [];
    private MonotonicTime _since = MonotonicTime.MinValue;

    /// <param name="time">Its recent clock reading, in Unix milliseconds.</param>
    public void Compare(PeerId member, long time)
    {
        double seconds = (time - (double)clock.UnixTime) / 1000;
        mesh.Clocks.Add(member, time, clock);
        if (Math.Abs(seconds) < MemberClocks.Tolerance.TotalSeconds)
            return;
        mesh.Monitor?.Tell(new MonitorProtocol.Review(), Akka.Actor.ActorRefs.NoSender);
        if (clock.Now - _since >= Every)
        {
            _since = clock.Now;
            _warned.Clear();
        }

        if (_warned.Count < MaxPerHour && _warned.Add(member))
            MeshLog.ClockDiffers.To(log, member, Math.Abs(seconds).ToString("0", CultureInfo.InvariantCulture), seconds > 0 ? "ahead of" : "behind");
    }
}

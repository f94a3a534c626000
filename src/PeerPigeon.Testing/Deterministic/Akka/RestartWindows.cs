using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Actor.Internal;

namespace PeerPigeon.TestKit;

/// <summary>Makes supervisors count restarts in virtual time. Akka.NET compares the start of a child's window with a real clock.</summary>
internal sealed class RestartWindows
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    // Whatever the real clock reads, the window is then still open, or long over. Akka.NET replaces the latter when it opens the next.
    private const long Open = long.MaxValue / 2, Over = long.MinValue / 2;

    private static readonly FieldInfo Start = typeof(ChildRestartStats).GetField("_restartTimeWindowStartTicks", Private)!;

    // The property would call the actor's own code, in the context of its child.
    private static readonly FieldInfo Strategy = typeof(ActorBase).GetField("_supervisorStrategy", Private)!;

    private readonly ConditionalWeakTable<ChildRestartStats, StrongBox<TimeSpan>> _openedAt = [];

    /// <summary>Call it before a supervisor decides on a child that has failed.</summary>
    public void Prepare(ActorCell supervisor, IActorRef child, TimeSpan now)
    {
        object? strategy = AkkaInternals.ActorOf(supervisor) is { } actor ? Strategy.GetValue(actor) : null;
        var window = TimeSpan.FromMilliseconds(strategy switch
        {
            OneForOneStrategy one => one.WithinTimeRangeMilliseconds,
            AllForOneStrategy all => all.WithinTimeRangeMilliseconds,
            _ => 0,
        });
        bool IsAffected(ChildRestartStats stats) => strategy is not OneForOneStrategy || child.Equals(stats.Child);
        foreach (ChildRestartStats stats in supervisor.ChildrenContainer.Stats.Where(IsAffected))
        {
            StrongBox<TimeSpan> openedAt = _openedAt.GetOrCreateValue(stats);
            bool isOpen = stats.RestartTimeWindowStartTicks is not (0 or Over) && now - openedAt.Value <= window;
            Start.SetValue(stats, isOpen ? Open : Over);
            if (!isOpen)
                openedAt.Value = now;
        }
    }
}

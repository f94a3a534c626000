using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The forwarding statistics of one link, used to detect idle links.</summary>
/// <param name="LastAt">When it last delivered or announced gossip from another origin; null if never.</param>
/// <param name="Missed">New frames of others that came over other links since then, or since it opened.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ForwardingStats(MonotonicTime? LastAt, int Missed)
{
    /// <summary>Counts frames that arrived only over other links.</summary>
    public ForwardingStats Missing(int frames) => this with { Missed = (int)Math.Min((long)Missed + frames, int.MaxValue) };
}

/// <summary>The per-network timers of the defence against idle links.</summary>
/// <param name="NextClose">When the next idle link may be given up; null: at once.</param>
/// <param name="NextTrial">When to try another peer; null if enough links forward gossip.</param>
/// <param name="TrialPause">How long to wait after that.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct IdleLinkTimers(MonotonicTime? NextClose, MonotonicTime? NextTrial, TimeSpan TrialPause);

namespace PeerPigeon.TestKit;

/// <summary>The faults that a <see cref="TestScenario"/> may inject. Each lasts from 1 to 40 seconds, unless it says otherwise.</summary>
[Flags]
public enum FaultKinds
{
    /// <summary>No faults; the seeds differ only in latencies and in the order of events.</summary>
    None = 0,

    /// <summary>A process dies or loses power, and restarts. It needs a start callback.</summary>
    Crash = 1,

    /// <summary>The processes of one network stop cleanly and restart, one every ten seconds. They need a start callback.</summary>
    Deployment = 2,

    /// <summary>A process is suspended, as by a debugger or a long garbage collection.</summary>
    Pause = 4,

    /// <summary>Some processes of a network lose their links to all others, but still reach the hubs.</summary>
    Partition = 8,

    /// <summary>What some processes send to the others is lost, but they still receive.</summary>
    OneWayPartition = 16,

    /// <summary>A process reaches neither a hub nor another peer.</summary>
    LineOutage = 32,

    /// <summary>The line of a process slows down to 16 to 128 kbit/s.</summary>
    SlowLine = 64,

    /// <summary>All links lose 2 to 20 % of their packets, which they show as delay.</summary>
    PacketLoss = 128,

    /// <summary>A hub crashes, and restarts.</summary>
    HubOutage = 256,

    /// <summary>The wall clock of a process jumps by up to two minutes in either direction, and back.</summary>
    ClockJump = 512,

    /// <summary>All of the above.</summary>
    All = Crash | Deployment | Pause | Partition | OneWayPartition | LineOutage | SlowLine | PacketLoss | HubOutage | ClockJump,
}

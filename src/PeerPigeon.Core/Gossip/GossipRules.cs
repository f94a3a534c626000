namespace PeerPigeon.Core;

/// <summary>The limits and timeouts of lazy gossip: <c>peerpigeon.gossip</c>.</summary>
internal sealed record GossipRules
{
    /// <summary>The number of origins for which a router keeps tree state, in each of two generations. Default 4,096.</summary>
    public int Origins { get; init; } = 4096;

    /// <summary>How long frame ids are collected into a batch. Default 50 ms.</summary>
    public TimeSpan Batch { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How long to wait for the full frame after its id arrived, before requesting it. Default 200 ms.</summary>
    public TimeSpan GraftAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The same wait for a large frame that a neighbour only reported having (<see cref="LargeFrame"/>). Default 5 s.</summary>
    public TimeSpan LargeFrameDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long an answer may take before another neighbour is asked. Default 400 ms.</summary>
    public TimeSpan PullRetry { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>How often a frame is requested before it is abandoned until its id is announced again. Default 8.</summary>
    public int PullTries { get; init; } = 8;

    /// <summary>The maximum number of missing frames tracked. Default 4,096.</summary>
    public int Missing { get; init; } = 4096;

    /// <summary>The number of messages kept for neighbours that missed them. Default 1,024.</summary>
    public int HistoryFrames { get; init; } = 1024;

    /// <summary>The maximum total size of those frames, in bytes. Default 8 MiB.</summary>
    public long HistoryBytes { get; init; } = 8 << 20;

    /// <summary>How long they are kept. Default 2 minutes.</summary>
    public TimeSpan HistoryAge { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The number of service frames kept, such as member announcements. They are repeated soon, so they are kept for less time than messages. Default
    /// 1,024.
    /// </summary>
    public int ServiceFrames { get; init; } = 1024;

    /// <summary>How long those are kept. Default 10 s.</summary>
    public TimeSpan ServiceAge { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The interval at which a frame's id is re-announced to a neighbour that seems to lack it. Default 1 s.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of such re-announcements. Default 4.</summary>
    public int Repeats { get; init; } = 4;

    /// <summary>How long ids of member announcements are collected into a batch; at most <see cref="ServiceAge"/>. Default 2 s.</summary>
    public TimeSpan Round { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The size from which a frame's id goes to all neighbours immediately, so that they send no duplicates. Default 8 KiB.</summary>
    public int LargeFrame { get; init; } = 8192;

    /// <summary>Bytes that one neighbour may pull in a second. Default 1 MiB.</summary>
    public long ServeBytes { get; init; } = 1 << 20;

    /// <summary>The number of own broadcasts that can collect confirmations at the same time. Default 16.</summary>
    public int Tracked { get; init; } = 16;

    /// <summary>Confirmations of one broadcast that are counted, and that any router passes on. Default 256.</summary>
    public int Confirmations { get; init; } = 256;

    /// <summary>Members confirm after a random delay of up to this. Default 1 s.</summary>
    public TimeSpan ConfirmWithin { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The age from which a frame is forwarded only as id and age, so that peers do not receive messages sent before they joined. Default 3 s.
    /// </summary>
    public TimeSpan LateAfter { get; init; } = TimeSpan.FromSeconds(3);
}

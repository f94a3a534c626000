namespace PeerPigeon.Actors;

/// <summary>A topic whose durable messages have reached this peer, and are not getting through.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Reason">Why it is blocked. A topic is listed once for each reason.</param>
public sealed record BlockedTopic(string Topic, BlockedReason Reason)
{
    /// <summary>How many of its messages this peer knows of. More may wait at their senders.</summary>
    public int Waiting { get; init; }

    /// <summary>How long the oldest has been at this peer. For failing work, the time since the first failure.</summary>
    public TimeSpan OldestAge { get; init; }

    /// <summary>Why an attempt has failed, that a receiver ignores its token, or why a stream is not a receiver.</summary>
    public string? LastError { get; init; }
}

/// <summary>Why a topic is blocked.</summary>
public enum BlockedReason
{
    /// <summary>No handler or subscription takes its durable messages.</summary>
    NoReceiver,

    /// <summary>At least three attempts in a row have failed, or the network's policy forbids the message.</summary>
    Failing,

    /// <summary>The receiver has asked for a later retry.</summary>
    Postponed,

    /// <summary>The receiver has been running for more than five minutes, or keeps running although its token was cancelled.</summary>
    LongRunning,
}

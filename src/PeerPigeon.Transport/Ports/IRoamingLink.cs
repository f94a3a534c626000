using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A link that moves between paths. Its attempt's observer keeps getting <see cref="ILinkAttemptObserver.OnEmit"/> after it opened.</summary>
internal interface IRoamingLink
{
    /// <summary>Whether its path went silent and it searches for another. It closes by itself if it finds none.</summary>
    bool IsRecovering { get; }

    /// <summary>Whether its path, or the last one that worked, leads through a relay.</summary>
    bool IsRelayed { get; }

    /// <summary>How often it has moved to another path, or recovered on the same one.</summary>
    int PathChanges { get; }

    /// <summary>How much longer than at its best the path's round trip was when it was last measured.</summary>
    TimeSpan QueueDelay => TimeSpan.Zero;

    /// <summary>Why a path that answers checks is avoided, or used with smaller packets; null if none is.</summary>
    LinkDiagnosis? PathFault => null;

    /// <summary>Takes the data of an <see cref="SignalKind.IceCandidate"/> signal; ignores one of another link.</summary>
    void OnCandidates(RawJson data);
}

namespace PeerPigeon.Actors.Common;

/// <summary>Why an attempt has left a durable message waiting.</summary>
internal enum FailureKind
{
    /// <summary>The receiver has thrown, or there has been no attempt.</summary>
    Error,
    Postponed,
    TimeLimit,
}

/// <summary>The encoding of a <see cref="FailureKind"/>. Packets and rows of all releases carry it as a sentence.</summary>
internal static class FailureReasons
{
    public const string Postponed = "the receiver asked for a later retry";

    private const string TimeLimitSuffix = " s (WorkTimeout)";

    public static string OfTimeLimit(TimeSpan limit) =>
        FormattableString.Invariant($"its receiver did not finish within {limit.TotalSeconds:0.###}{TimeLimitSuffix}");

    public static FailureKind KindOf(string? reason) => reason switch
    {
        Postponed => FailureKind.Postponed,
        not null when reason.EndsWith(TimeLimitSuffix, StringComparison.Ordinal) => FailureKind.TimeLimit,
        _ => FailureKind.Error,
    };
}

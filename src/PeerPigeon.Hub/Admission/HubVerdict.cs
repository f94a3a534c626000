using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Hub;

/// <summary>The decision of an <see cref="IHubAdmission"/>: admit the client, or refuse it with a reason.</summary>
public sealed class HubVerdict
{
    // Peers refuse an error with a longer text.
    private const int LongestReason = 1_024;

    private HubVerdict(int status, string reason)
    {
        Status = status;
        Reason = reason;
    }

    /// <summary>Admits the client.</summary>
    public static HubVerdict Admitted { get; } = new(StatusCodes.Status200OK, "");

    /// <summary>The admission check timed out or threw.</summary>
    internal static HubVerdict None { get; } =
        new(StatusCodes.Status503ServiceUnavailable, "the hub's admission check failed or timed out; try again later");

    /// <summary>Whether the client is admitted.</summary>
    public bool IsAdmitted => Status == StatusCodes.Status200OK;

    /// <summary>When the admitted client's session expires; null if it never does.</summary>
    public DateTimeOffset? Until { get; private init; }

    /// <summary>The HTTP status code: 200, 401 or 403, or 503 if the admission check timed out or threw.</summary>
    public int Status { get; }

    /// <summary>Why the client was refused, and how to fix that. Sent to the client, truncated to 1,024 characters.</summary>
    public string Reason { get; }

    /// <summary>
    /// Admits the client until the given time, such as the expiry of its token. The hub closes the session at most one <c>keep-alive</c> interval
    /// later. For admission to a network, this is the same as <see cref="Admitted"/>.
    /// </summary>
    public static HubVerdict AdmittedUntil(DateTimeOffset end) => new(StatusCodes.Status200OK, "") { Until = end };

    /// <summary>Refuses a client that is not authenticated, with status 401.</summary>
    public static HubVerdict Unknown(string reason) => Refuse(StatusCodes.Status401Unauthorized, reason);

    /// <summary>Refuses a client that is authenticated but not authorized, with status 403.</summary>
    public static HubVerdict Forbidden(string reason) => Refuse(StatusCodes.Status403Forbidden, reason);

    private static HubVerdict Refuse(int status, string reason)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        if (reason.Length > LongestReason)
            reason = reason[..(char.IsHighSurrogate(reason[LongestReason - 1]) ? LongestReason - 1 : LongestReason)];
        return new(status, reason);
    }
}

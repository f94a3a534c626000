using Microsoft.Extensions.Logging;

namespace PeerPigeon.AspNetCore;

/// <summary>The log events of the gateway for web pages.</summary>
internal static partial class PageLog
{
    /// <summary>The callback of <c>MapPeerPigeonPages</c> has thrown, or has taken more than 10 seconds. The page tries again.</summary>
    /// <remarks>Correct the callback, or restore the service that it uses.</remarks>
    [LoggerMessage(2400, LogLevel.Error, "The rights of a page in the room '{Room}' cannot be determined; it is refused")]
    public static partial void PageRightsFailed(this ILogger log, Exception error, string room);

    /// <summary>A page of another origin has tried to connect to the gateway. It is logged at most once a minute.</summary>
    /// <remarks>If the page is yours, add its origin to <c>AllowedOrigins</c>, or let your proxy pass on the <c>Host</c> header.</remarks>
    [LoggerMessage(2401, LogLevel.Warning, "A page of '{Origin}' may not connect to '{Host}'; if it is yours, add it to AllowedOrigins")]
    public static partial void PageOriginRefused(this ILogger log, string origin, string host);
}

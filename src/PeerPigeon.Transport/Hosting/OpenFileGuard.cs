using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Transport;

/// <summary>
/// Keeps incoming connections from taking the last file descriptors of the process. The runtime needs descriptors to start a thread or load an
/// assembly, and without one it ends the process with an <see cref="OutOfMemoryException"/>. Thread-safe.
/// </summary>
/// <remarks>
/// The kernel gives each new socket the lowest free descriptor, so its number shows that all below it are in use, whichever part of the process
/// has them. Nothing has to be counted.
/// </remarks>
/// <param name="limit">The limit of open files; null: unknown, so everything is admitted.</param>
/// <param name="warn">Logs <see cref="Warning"/>, at most once a minute.</param>
internal sealed partial class OpenFileGuard(int? limit, Action<string> warn, TimeProvider time)
{
    /// <summary>Descriptors that no incoming connection may have.</summary>
    public const int RuntimeReserve = 96;

    /// <summary>Descriptors below those that no session may have, so that a full hub still answers health checks and explains its refusals.</summary>
    public const int RequestReserve = 32;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long? _warnedAt;

    public int? Limit => limit;

    private string Warning =>
        $"New connections are refused, because this process is close to its limit of {limit} open files; raise it with ulimit -n, or LimitNOFILE= in the service";

    /// <summary>A guard for this process's limit that warns in a host's log.</summary>
    public static OpenFileGuard For(ILogger log) => new(OpenFileLimit.OfProcess, warning => LogWarning(log, warning), TimeProvider.System);

    /// <summary>Whether an accepted connection may stay open.</summary>
    public bool AdmitsConnection(IFeatureCollection connection) => Admits(connection, RuntimeReserve);

    /// <summary>Whether a request may become a long-lived session.</summary>
    public bool AdmitsSession(IFeatureCollection request) => Admits(request, RuntimeReserve + RequestReserve);

    /// <summary>Connections are refused because the process is near its open file limit; logged once a minute.</summary>
    /// <remarks>Raise the open file limit.</remarks>
    [LoggerMessage(EventId = 2006, EventName = "OpenFileLimit", Level = LogLevel.Warning, Message = "{Problem}")]
    private static partial void LogWarning(ILogger log, string problem);

    private bool Admits(IFeatureCollection features, int reserve)
    {
        if (limit is null || features.Get<IConnectionSocketFeature>()?.Socket is not { } socket || socket.Handle < limit - reserve)
            return true;
        if (IsWarningDue())
            warn(Warning);
        return false;
    }

    private bool IsWarningDue()
    {
        lock (_gate)
        {
            if (_warnedAt is { } last && time.GetElapsedTime(last) < WarningInterval)
                return false;
            _warnedAt = time.GetTimestamp();
            return true;
        }
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Actors.Common;

/// <summary>Adds the property <c>Room</c> to what the application logs inside a room's handlers. All loggers of a host share their scopes.</summary>
internal sealed class RoomLogScope(ILogger logger, string room)
{
    private static readonly Func<ILogger, string, IDisposable?> Scope = LoggerMessage.DefineScope<string>("Room:{Room}");

    /// <returns>Null for a room without a host, or a host without logging.</returns>
    public static RoomLogScope? Create(IServiceProvider? services, string room) =>
        services?.GetService<ILogger<RoomLogScope>>() is { } logger ? new RoomLogScope(logger, room) : null;

    public IDisposable? Begin() => Scope(logger, room);
}

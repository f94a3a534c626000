using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace PeerPigeon.Hub;

/// <summary>Limits how much Kestrel reads from a connection that the hub is throttling. Its default is 1 MiB for each.</summary>
internal static class ReadAhead
{
    public const int Bytes = 64 << 10;

    /// <summary>Replaces Kestrel's default, unless the host has set a value. Call it before the server starts.</summary>
    /// <remarks>
    /// Kestrel has no such limit per connection or route, so it applies to the whole host. It bounds only the hand-over between the socket and the
    /// application, not the TCP window or the size of a request.
    /// </remarks>
    public static void Limit(IServiceProvider services)
    {
        if (services.GetService<IOptions<SocketTransportOptions>>()?.Value is not { } sockets
            || sockets.MaxReadBufferSize != new SocketTransportOptions().MaxReadBufferSize)
            return;

        // The host may have chosen Kestrel's default on purpose, which shows only if its configuration is applied to another value.
        SocketTransportOptions chosen = new() { MaxReadBufferSize = Bytes };
        foreach (IConfigureOptions<SocketTransportOptions> step in services.GetServices<IConfigureOptions<SocketTransportOptions>>())
            step.Configure(chosen);
        foreach (IPostConfigureOptions<SocketTransportOptions> step in services.GetServices<IPostConfigureOptions<SocketTransportOptions>>())
            step.PostConfigure(Options.DefaultName, chosen);
        if (chosen.MaxReadBufferSize == Bytes)
            sockets.MaxReadBufferSize = Bytes;
    }
}

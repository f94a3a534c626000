namespace PeerPigeon.Cli.Hosting;

/// <summary>Enables inline socket completions, so that links are read directly on the socket threads of .NET.</summary>
internal static class SocketThreads
{
    private const string Setting = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Whether a verb uses inline completions.</summary>
    /// <remarks>The hub does not, despite faster joins: one client that never stops sending could starve the others on its thread.</remarks>
    public static bool UsesInlineCompletions(string verb) => verb is "join" or "bridge";

    /// <summary>Enables inline completions, which saves waking two pool threads per message. Call it before the first socket is opened.</summary>
    /// <remarks>
    /// Code that awaits a socket must then never block, or it stalls the other sockets of its thread. The dashboard and the HTTP API are not
    /// affected, because Kestrel handles requests on the thread pool.
    /// </remarks>
    public static void EnableInlineCompletions()
    {
        if (Environment.GetEnvironmentVariable(Setting) is null)
            Environment.SetEnvironmentVariable(Setting, "1");
    }
}

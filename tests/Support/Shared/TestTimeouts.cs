namespace PeerPigeon.Tests;

/// <summary>Timeouts for process tests: five times the duration on two busy cores, so that a slow machine causes no failures.</summary>
internal static class TestTimeouts
{
    /// <summary>A cold start up to the first line. It takes 2 s on an idle machine, and many times that during a build.</summary>
    public static readonly TimeSpan Start = TimeSpan.FromSeconds(90);

    /// <summary>Discovering other peers and linking with them.</summary>
    public static readonly TimeSpan Mesh = TimeSpan.FromSeconds(60);

    /// <summary>One hop, or one line.</summary>
    public static readonly TimeSpan Event = TimeSpan.FromSeconds(20);

    /// <summary>One command. A direct message can take ten seconds even on an idle machine.</summary>
    public static readonly TimeSpan Command = TimeSpan.FromSeconds(30);

    /// <summary>Exiting on SIGTERM or SIGINT. It takes 2 s on an idle machine, and the documented limit is 5 s.</summary>
    public static readonly TimeSpan Stop = TimeSpan.FromSeconds(10);

    /// <summary>The documented limit for rejoining with the same id, from when the peer listens. It takes 1 to 2 s on an idle machine.</summary>
    public static readonly TimeSpan Return = TimeSpan.FromSeconds(10);

    /// <summary>A quick benchmark, which starts several processes one after another.</summary>
    public static readonly TimeSpan Benchmark = TimeSpan.FromMinutes(5);

    /// <summary>The exit of a program that terminates on its own.</summary>
    public static readonly TimeSpan End = TimeSpan.FromSeconds(60);
}

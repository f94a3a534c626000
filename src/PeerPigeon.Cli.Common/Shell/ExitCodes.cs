namespace PeerPigeon.Cli.Shell;

/// <summary>The exit codes of the program. They are stable, because scripts depend on them.</summary>
internal static class ExitCodes
{
    public const int Success = 0;
    public const int Failed = 1;
    public const int UsageError = 2;
    public const int CheckFailed = 3;
    public const int Interrupted = 130;
    public const int Terminated = 143;
}

namespace PeerPigeon.Cli.Shell;

/// <summary>An expected error that ends the program with an exit code and one line on standard error, which states the problem and a fix.</summary>
internal sealed class CliException : Exception
{
    public CliException(int exitCode, string message, Exception? cause = null) : base(message, cause) => ExitCode = exitCode;

    /// <summary>One of <see cref="ExitCodes"/>.</summary>
    public int ExitCode { get; }

    /// <summary>The error code with which a peer refused a request; null if anything else went wrong.</summary>
    public string? ErrorCode { get; init; }

    /// <summary>Whether a peer may have carried out the request, whose answer was lost.</summary>
    public bool MayHaveRun { get; init; }

    /// <summary>The message without the name of the verb.</summary>
    public string Detail { get => field ?? Message; init; }
}

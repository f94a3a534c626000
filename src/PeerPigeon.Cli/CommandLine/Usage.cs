using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>Creates the error for invalid arguments, which points to the verb's help.</summary>
internal static class Usage
{
    public static CliException Error(string verb, string message, Exception? cause = null) =>
        new(ExitCodes.UsageError, Printable.Of($"pigeon {verb}: {message} (see pigeon {verb} --help)"), cause);
}

using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Shell;

/// <summary>Checks the open file limit of this process, which its child processes inherit.</summary>
internal static class OpenFiles
{
    /// <summary>Throws a <see cref="CliException"/> if the limit is lower than the verb needs.</summary>
    public static void Ensure(string verb, int files)
    {
        if (OpenFileLimit.OfProcess is { } limit && limit < files)
            throw new CliException(
                ExitCodes.Failed, $"pigeon {verb}: the open file limit is {limit}, and {files} are needed; raise it: ulimit -n {files}");
    }
}

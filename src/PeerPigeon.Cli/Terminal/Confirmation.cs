using System.Text;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Terminal;

/// <summary>Asks before a step that cannot be undone. It uses standard error, because standard output often goes to a file.</summary>
internal static class Confirmation
{
    /// <summary>Whether a person can see a question and answer it.</summary>
    public static bool IsPossible(CliEnvironment env) => env.InIsTerminal && env.ErrorIsTerminal;

    /// <exception cref="CliException">The answer is not yes.</exception>
    public static async Task RequireAsync(string verb, string question, CliEnvironment env, CancellationToken stop)
    {
        await env.Error.WriteAsync($"pigeon {verb}: {question} [y/N] ");

        // A read of standard input that has begun cannot be cancelled.
        InputLine answer = await new LineReader(env.In).ReadAsync(stop).WaitAsync(stop);
        if (Encoding.UTF8.GetString(answer.Utf8).Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new CliException(ExitCodes.Failed, $"pigeon {verb}: nothing was changed");
    }
}

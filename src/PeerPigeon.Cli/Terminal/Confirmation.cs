using System.Text;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Terminal;

/// <summary>Asks before a step that cannot be undone. It uses standard error, because standard output often goes to a file.</summary>
internal static class Confirmation
{
    // Some scripts look like a typed command: all on Windows, and one that ssh -t or docker run -t starts directly.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Whether a person has typed the command, and can see a question and answer it.</summary>
    public static bool IsPossible(CliEnvironment env) => env is { InIsTerminal: true, ErrorIsTerminal: true, IsScripted: false };

    /// <exception cref="CliException">The answer is not yes.</exception>
    public static async Task RequireAsync(string verb, string question, CliEnvironment env, CancellationToken stop)
    {
        await env.Error.WriteAsync($"pigeon {verb}: {question} [y/N] ", stop);

        InputLine answer = await ReadAnswerAsync(verb, env, stop);
        if (Encoding.UTF8.GetString(answer.Utf8).Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new CliException(ExitCodes.Failed, $"pigeon {verb}: nothing was changed");
    }

    private static async Task<InputLine> ReadAnswerAsync(string verb, CliEnvironment env, CancellationToken stop)
    {
        try
        {
            // A read of standard input that has begun cannot be cancelled.
            return await new LineReader(env.In).ReadAsync(stop).WaitAsync(AnswerTimeout, env.Time, stop);
        }
        catch (TimeoutException)
        {
            await env.Error.WriteLineAsync(stop);
            throw new CliException(
                ExitCodes.Failed,
                $"pigeon {verb}: nothing was changed, because no answer came within {AnswerTimeout.TotalMinutes} minutes; in a script, add --force");
        }
    }
}

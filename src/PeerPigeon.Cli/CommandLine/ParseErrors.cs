using System.CommandLine;
using System.CommandLine.Parsing;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>Formats command-line parse errors as a single line.</summary>
internal static class ParseErrors
{
    /// <summary>Describes the first error and points to the help.</summary>
    public static string Describe(ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        string path = PathOf(command);
        return $"{path}: {Printable.Of(DescribeError(parsed, command))} (see {path} --help)";
    }

    /// <summary>Whether the verb is unknown. This also applies with <c>--help</c>, which suppresses all other errors.</summary>
    public static bool HasUnknownVerb(ParseResult parsed) =>
        parsed.CommandResult.Command.Subcommands.Count > 0 && parsed.UnmatchedTokens.Any(token => !token.StartsWith('-'));

    /// <summary>Refuses a word that looks like an option, which the parser has taken for an argument because it knows no such option.</summary>
    /// <exception cref="CliException">There is one before <c>--</c>.</exception>
    public static void RefuseMistypedOption(ParseResult parsed, string[] arguments)
    {
        Command command = parsed.CommandResult.Command;
        string? mistyped = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => result.Argument != ValueInput.Text || !parsed.GetValue(ValueInput.AsText))
            .SelectMany(result => result.Tokens, (_, token) => token.Value)
            .FirstOrDefault(word => word is ['-' or '–' or '—', ..] && TypedValue.OptionWord().IsMatch(word)
                && arguments.TakeWhile(argument => argument != "--").Contains(word, StringComparer.Ordinal));
        if (mistyped is not null && parsed.Action == command.Action)
        {
            string path = PathOf(command);
            throw new CliException(ExitCodes.UsageError, $"{path}: {Printable.Of(DescribeOption(mistyped, command))} (see {path} --help)");
        }
    }

    private static string DescribeOption(string unknown, Command command) =>
        $"unknown option '{CliOptions.Shown(unknown)}'"
        + (NearName.Of(unknown.Split('=')[0], Options(command)) is { } name ? $"; did you mean {name}?"
            : command.Arguments.Count > 0 ? "; if it is a value, put -- before it"
            : "");

    private static string DescribeError(ParseResult parsed, Command command)
    {
        if (parsed.UnmatchedTokens.Count > 0)
        {
            string unknown = parsed.UnmatchedTokens.FirstOrDefault(token => token.Length > 1 && token[0] == '-') ?? parsed.UnmatchedTokens[0];
            if (unknown.StartsWith('-'))
                return DescribeOption(unknown, command);
            string shown = CliOptions.Shown(unknown);
            string near = NearName.Of(unknown.Split('=')[0], command.Subcommands.Select(verb => verb.Name)) is { } name ? $"; did you mean {name}?" : "";
            return command.Subcommands.Count > 0
                ? $"unknown verb '{shown}'{near}"
                : $"unexpected argument '{shown}'; quote values that contain spaces";
        }

        if (command is { Subcommands.Count: > 0, Action: null })
            return $"no verb given; use one of {string.Join(", ", command.Subcommands.Where(verb => !verb.Hidden).Select(verb => verb.Name))}";
        ParseError first = parsed.Errors[0];
        return first.SymbolResult is { Tokens.Count: 0 } && Missing(parsed) is { } argument
            ? $"<{argument.HelpName ?? argument.Name}> is missing: {argument.Description}"
            : first.Message.TrimEnd('.');
    }

    // Report the first missing argument in command-line order.
    private static Argument? Missing(ParseResult parsed) => parsed.Errors
        .Select(error => error.SymbolResult)
        .OfType<ArgumentResult>()
        .FirstOrDefault(result => result.Tokens.Count == 0 && result.Argument.Arity.MinimumNumberOfValues > 0)?.Argument;

    private static string PathOf(Command command) => command is RootCommand
        ? "pigeon"
        : $"{(command.Parents.OfType<Command>().FirstOrDefault() is { } parent ? PathOf(parent) : "pigeon")} {command.Name}";

    private static IEnumerable<string> Options(Command command) =>
        command.Options.SelectMany(option => option.Aliases.Append(option.Name))
            .Where(name => name.StartsWith("--", StringComparison.Ordinal))
            .Append("--help");
}

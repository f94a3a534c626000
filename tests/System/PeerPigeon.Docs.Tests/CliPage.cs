using System.CommandLine;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Docs.Tests;

/// <summary>Generates the command line reference from the commands that also produce <c>--help</c>.</summary>
internal static class CliPage
{
    public static RootCommand CreateRoot() => PigeonProgram.Create(new() { In = Stream.Null, Out = TextWriter.Null, Error = TextWriter.Null });

    public static GeneratedPage Write()
    {
        GeneratedPage page = new("Command line reference", "the commands in src/PeerPigeon.Cli");
        Command[] verbs = [.. CreateRoot().Subcommands.Where(verb => !verb.Hidden)];
        page.Add("`pigeon VERB --help` prints the same information. For common tasks, see the [guide](../build/cli.md).");
        page.Add("A section that several subcommands share appears only under the first of them.");
        page.AddTable(
            ["Command", "Description"],
            verbs.Select(verb => new[] { $"[`{verb.Name}`](#pigeon-{verb.Name})", GeneratedPage.Escape(verb.Description) }));
        page.Add(TextOf(HelpWithSections.Exits));
        foreach (Command verb in verbs)
            AddCommand(page, verb, "pigeon", [TextOf(HelpWithSections.Exits)]);
        return page;
    }

    private static void AddCommand(GeneratedPage page, Command command, string parent, HashSet<string> shown)
    {
        string path = $"{parent} {command.Name}";
        page.Add($"{(parent == "pigeon" ? "##" : "###")} {path}");
        page.Add(GeneratedPage.Escape(command.Description));
        page.AddTable(
            ["Argument or option", "Description"],
            [
                .. command.Arguments.Where(argument => !argument.Hidden)
                    .Select(argument => new[] { Usage(argument), GeneratedPage.Escape(argument.Description) }),
                .. command.Options.Where(option => !option.Hidden)
                    .Select(option => new[] { Usage(option), GeneratedPage.Escape(option.Description) }),
            ]);
        foreach ((string, IReadOnlyList<string>) section in (command as Verb)?.Sections ?? [])
        {
            if (shown.Add(TextOf(section)))
                page.Add(TextOf(section));
        }

        foreach (Command subcommand in command.Subcommands.Where(subcommand => !subcommand.Hidden))
            AddCommand(page, subcommand, path, shown);
    }

    private static string Usage(Argument argument) =>
        $"`{argument.HelpName ?? argument.Name}`{(argument.Arity.MinimumNumberOfValues == 0 ? " (optional)" : "")}";

    private static string Usage(Option option)
    {
        string names = string.Join(", ", option.Aliases.Order(StringComparer.Ordinal).Append(option.Name));
        string value = option.ValueType == typeof(bool) ? "" : $" {option.HelpName ?? "VALUE"}";
        return $"`{names}{value}`{(option.Required ? " (required)" : "")}";
    }

    private static string TextOf((string Title, IReadOnlyList<string> Lines) section) =>
        $"{section.Title}:\n\n```text\n{string.Join('\n', section.Lines)}\n```";
}

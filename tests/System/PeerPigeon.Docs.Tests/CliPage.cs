using System.CommandLine;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Docs.Tests;

/// <summary>Generates the command line reference from the commands that also produce <c>--help</c>.</summary>
internal static class CliPage
{
    // An option that this many commands share is described once.
    private const int CommonFrom = 10;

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

        OptionRow[] common = [.. verbs.SelectMany(OptionsBelow).CountBy(row => row).Where(row => row.Value >= CommonFrom).Select(row => row.Key)];
        page.Add("## Common options");
        page.Add("Each command below lists which of these it takes.");
        page.AddTable(["Option", "Description"], common.Select(row => new[] { row.Usage, row.Description }));
        foreach (Command verb in verbs)
            AddCommand(page, verb, "pigeon", common, [TextOf(HelpWithSections.Exits)]);
        return page;
    }

    private static void AddCommand(GeneratedPage page, Command command, string parent, OptionRow[] common, HashSet<string> shown)
    {
        string path = $"{parent} {command.Name}";
        page.Add($"{(parent == "pigeon" ? "##" : "###")} {path}");
        page.Add(GeneratedPage.Escape(command.Description));
        page.AddTable(
            ["Argument or option", "Description"],
            [
                .. command.Arguments.Where(argument => !argument.Hidden)
                    .Select(argument => new[] { Usage(argument), GeneratedPage.Escape(argument.Description) }),
                .. OptionsOf(command).Except(common).Select(row => new[] { row.Usage, row.Description }),
            ]);
        string[] shared = [.. OptionsOf(command).Intersect(common).Select(row => $"`{row.Name}`")];
        if (shared.Length > 0)
            page.Add($"[Common options](#common-options): {string.Join(", ", shared)}");

        foreach ((string, IReadOnlyList<string>) section in (command as Verb)?.Sections ?? [])
        {
            if (shown.Add(TextOf(section)))
                page.Add(TextOf(section));
        }

        foreach (Command subcommand in command.Subcommands.Where(subcommand => !subcommand.Hidden))
            AddCommand(page, subcommand, path, common, shown);
    }

    private static IEnumerable<OptionRow> OptionsOf(Command command) => command.Options
        .Where(option => !option.Hidden)
        .Select(option => new OptionRow(option.Name, Usage(option), GeneratedPage.Escape(option.Description)));

    private static IEnumerable<OptionRow> OptionsBelow(Command command) =>
        OptionsOf(command).Concat(command.Subcommands.Where(subcommand => !subcommand.Hidden).SelectMany(OptionsBelow));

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

    private sealed record OptionRow(string Name, string Usage, string Description);
}

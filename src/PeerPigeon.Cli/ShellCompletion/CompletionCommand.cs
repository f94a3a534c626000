using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.ShellCompletion;

/// <summary><c>pigeon completion</c>: prints the tab completion script for a shell.</summary>
internal static class CompletionCommand
{
    private static readonly (string Shell, Func<CompletionModel, string> Script)[] Shells =
    [
        ("bash", BashScript.Of), ("zsh", ZshScript.Of), ("fish", FishScript.Of), ("pwsh", PowerShellScript.Of),
    ];

    /// <summary>Creates the verb.</summary>
    /// <param name="env">The process environment.</param>
    /// <param name="root">Returns the root command. It is called after all verbs have been added.</param>
    public static Command Create(CliEnvironment env, Func<RootCommand> root)
    {
        Argument<string> shell = new("SHELL")
        {
            Description = "bash, zsh, fish or pwsh",
            HelpName = "SHELL",
            CustomParser = result =>
            {
                string name = result.Tokens[^1].Value;
                if (!Shells.Any(known => known.Shell == name))
                    result.AddError(
                        $"shell '{CliOptions.Shown(name)}' must be one of {string.Join(", ", Shells.Select(known => known.Shell))}");
                return name;
            },
        };
        shell.CompletionSources.Add([.. Shells.Select(known => known.Shell)]);
        Verb verb = new("completion", "Print a shell completion script for verbs, options, files and peer ids.") { shell };
        verb.Sections =
        [
            (
                "Examples",
                [
                    "source <(pigeon completion bash)                                    bash; add it to ~/.bashrc to keep it",
                    "source <(pigeon completion zsh)                                     zsh, after compinit",
                    "pigeon completion fish > ~/.config/fish/completions/pigeon.fish     fish",
                    "pigeon completion pwsh | Out-String | Invoke-Expression             PowerShell 7",
                ]),
            (
                "Environment",
                [
                    "PIGEON_NODE   the running peer whose neighbours' ids are completed",
                    "PIGEON_TOKEN  its token, if it requires one",
                ]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed =>
        {
            env.Out.Write(Shells.Single(known => known.Shell == parsed.GetValue(shell)).Script(CompletionModel.Of(root())));
            return ExitCodes.Success;
        });
        return verb;
    }
}

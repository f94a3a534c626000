using System.CommandLine;
using System.CommandLine.Help;
using PeerPigeon.Cli.Bench;
using PeerPigeon.Cli.Bridge;
using PeerPigeon.Cli.Demo;
using PeerPigeon.Cli.Doctor;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Hub;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Keys;
using PeerPigeon.Cli.Lab;
using PeerPigeon.Cli.Networks;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Roster;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.ShellCompletion;
using PeerPigeon.Cli.Sim;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>Parses the command line, runs the verb and maps errors to an exit code.</summary>
internal static class PigeonProgram
{
    private static readonly (string Name, Func<CliEnvironment, Command> Create)[] Verbs =
    [
        ("demo", DemoCommand.Create), ("hub", HubCommand.Create), ("join", JoinCommand.Create), ("networks", NetworksCommand.Create),
        ("status", StatusCommand.Create), ("peers", PeersCommand.Create), ("send", SendCommand.Create), ("dm", DirectCommand.Create),
        ("members", MembersCommand.Create), ("pub", PublishCommand.Create), ("sub", SubscribeCommand.Create), ("ask", AskCommand.Create),
        ("queue", QueueCommand.Create), ("ping", PingCommand.Create), ("forget", ForgetCommand.Create),
        ("dht", DhtCommand.Create), ("store", StoreCommand.Create), ("bridge", BridgeCommand.Create), ("grant", GrantCommand.Create),
        ("connect", ConnectCommand.Create), ("backup", BackupCommand.Create), ("restore", BackupCommand.CreateRestore),
        ("init", InitCommand.Create), ("invite", InviteCommand.Create), ("roles", MemberCommands.CreateRoles), ("policy", PolicyCommand.Create),
        ("remove", MemberCommands.CreateRemove), ("roster", MemberCommands.CreateRoster), ("recover", InitCommand.CreateRecover),
        ("repair", RepairCommand.Create), ("hubs", RosterListCommands.CreateHubs), ("servers", RosterListCommands.CreateServers),
        ("key", KeyCommand.Create), ("sim", SimCommand.Create), ("lab", LabCommand.Create), (ClientsVerb.Name, ClientsCommand.Create),
        ("bench", BenchCommand.Create), ("doctor", DoctorCommand.Create),
    ];

    public static async Task<int> RunAsync(string[] arguments, CliEnvironment env)
    {
        try
        {
            arguments = ExpandAliases(arguments);
            if (arguments is ["--version"])
            {
                env.Out.WriteLine(ProductVersion.Text);
                return ExitCodes.Success;
            }

            // No response files: an argument that begins with @ is that argument.
            ParseResult parsed = Create(env, arguments.FirstOrDefault())
                .Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
            if (parsed.Errors.Count > 0 || ParseErrors.HasUnknownVerb(parsed))
                throw new CliException(ExitCodes.UsageError, ParseErrors.Describe(parsed));
            ParseErrors.RefuseMistypedOption(parsed, arguments);

            return await parsed.InvokeAsync(new InvocationConfiguration
            {
                Output = env.Out,
                Error = env.Error,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
            });
        }
        catch (CliException known)
        {
            if (known.Message.Length > 0)
                env.Error.WriteLine(known.Message);
            return known.ExitCode;
        }
        catch (IOException gone) when (gone.HResult == StandardStreams.BrokenPipe)
        {
            return VerbLifetime.OutputClosed.ExitCode;
        }
        catch (Exception unknown)
        {
            env.Error.WriteLine(Printable.Of($"pigeon: internal error, please report it: {unknown.GetType().Name}: {unknown.Message}"));
            return ExitCodes.Failed;
        }
        finally
        {
            Flush(env.Out);
        }
    }

    // Accept "help" and "version" as verbs, as other programs do.
    private static string[] ExpandAliases(string[] arguments) => arguments switch
    {
        ["help", .. var verb] => [.. verb, "--help"],
        ["version"] => ["--version"],
        _ => arguments,
    };

    /// <param name="env">The process environment.</param>
    /// <param name="only">The verb that is about to run. If it is a known verb, the others are not built.</param>
    internal static RootCommand Create(CliEnvironment env, string? only = null)
    {
        RootCommand root = new("PeerPigeon: named networks of peers. Start with `pigeon demo`.");
        root.Directives.Clear();
        bool isNamed = Array.Exists(Verbs, known => known.Name == only);
        foreach ((_, Func<CliEnvironment, Command> create) in Verbs.Where(known => !isNamed || known.Name == only))
            root.Subcommands.Add(create(env));
        if (!isNamed)
            root.Subcommands.Add(CompletionCommand.Create(env, () => root));

        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithSections(
            (HelpAction)help.Action!,
            [
                (
                    "Examples",
                    [
                        "pigeon demo                                           run eleven peers in four networks",
                        "pigeon hub                                            run a hub on http://127.0.0.1:3000",
                        "pigeon join ws://127.0.0.1:3000 --network gaming      run a peer; type to chat",
                        "pigeon networks ws://127.0.0.1:3000                   list the hub's networks",
                        "pigeon dm alice hello --node http://127.0.0.1:8080    send through a running peer (join … --http 8080)",
                        "pigeon sim mesh --seeds 10                            run ten simulations in virtual time",
                        "pigeon lab --help                                     learn to write a scenario with real processes",
                        "pigeon bench gossip                                   measure performance on this machine",
                        "pigeon doctor ws://127.0.0.1:3000                     diagnose problems",
                    ]),
                HelpWithSections.Environment([.. NodeUrl.Environment.Lines]),
                HelpWithSections.Exits,
            ]);
        return root;
    }

    private static void Flush(TextWriter output)
    {
        try
        {
            output.Flush();
        }
        catch (IOException)
        {
            // The reader has closed the pipe, so the error cannot be reported.
        }
    }
}

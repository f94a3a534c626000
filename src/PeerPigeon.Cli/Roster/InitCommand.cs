using System.CommandLine;
using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Keys;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Roster;

/// <summary>
/// <c>pigeon init</c> and <c>pigeon recover</c>: the two verbs that use the recovery key. Both work on a stopped peer's state directory.
/// </summary>
internal static class InitCommand
{
    private static readonly Argument<Uri?> Hub = new("HUB-URL")
    {
        Description = "The hub at which members meet, for example ws://hub.example:3000; omit it with --lan",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = CliOptions.ParseHub,
    };

    private static readonly Option<Uri[]> OtherHubs = CliOptions.OtherHubs();
    private static readonly Option<bool> Lan = new("--lan") { Description = "Use no hub: members find each other in the LAN" };
    private static readonly Option<NetworkName> Network = CliOptions.Network();
    private static readonly Option<string> Name = new("--name") { Description = "This admin's name, such as office", HelpName = "NAME", Required = true };
    private static readonly Option<string?> State = Required(CliOptions.Directory("--state", "This admin's state directory"));

    private static readonly Option<FileInfo?> FromKey = CliOptions.File(
        "--from-key", "Key file of the private network to adopt; with a member's state directory, its documents are kept");

    private static readonly Option<string?> NewRecoveryKey = new("--recovery-key")
    {
        Description = "Where to write the recovery key [default: recovery.key in the state directory]",
        HelpName = "FILE",
    };

    private static readonly Option<string?> MemberState = Required(CliOptions.Directory("--state", "State directory of a member that is stopped"));
    private static readonly Option<FileInfo?> RecoveryKey = Required(CliOptions.File("--recovery-key", "The file that pigeon init wrote"));

    private static readonly Option<string?> Remove = new("--remove")
    {
        Description = "Name or id of an admin to remove, so that no admin can void it; it may have been removed already",
        HelpName = "ADMIN",
    };

    private static readonly Option<string?> LastValid = new("--last-valid")
    {
        Description = "Void that admin's statements after this one, from pigeon roster [default: its earlier removal, or the latest]",
        HelpName = "STATEMENT",
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("init", "Create a managed network, with this peer as its first admin.")
        {
            Hub, OtherHubs, Lan, Network, Name, State, FromKey, NewRecoveryKey,
        };
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon init ws://hub.example:3000 --network chain --name office --state office",
                "pigeon init ws://hub.example:3000 --network family --name home --state home --from-key family.key",
            ]),
            ("Afterwards", ["Run pigeon join --state DIR --require-managed --http 8080 --http-token-file FILE, and then pigeon invite."]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => Guard("init", () => Init(parsed, env)));
        return verb;
    }

    public static Command CreateRecover(CliEnvironment env)
    {
        Verb verb = new("recover", "Make a member an admin with the recovery key, and overrule another admin.")
        {
            MemberState, RecoveryKey, Remove, LastValid, MemberCommands.Force,
        };
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon recover --state shop --recovery-key recovery.key      (all admins are lost)",
                "pigeon recover --state office --recovery-key recovery.key --remove laptop      (it is broken)",
                "pigeon recover --state office --recovery-key recovery.key --remove laptop --force      (it is stolen)",
            ]),
            ("Afterwards",
            [
                "Start that member. The change spreads from there.",
                "Without --force or --last-valid, it signs the removal once it has compared its roster with another member.",
            ]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => Guard("recover", () => Recover(parsed, env)));
        return verb;
    }

    /// <summary>Turns the errors of an operation on a state directory into one line.</summary>
    public static int Guard(string verb, Action run)
    {
        try
        {
            run();
            return ExitCodes.Success;
        }
        catch (ValidationException invalid)
        {
            throw Usage.Error(verb, invalid.Message.Split(": ", 2) switch
            {
                [nameof(MeshOptions.Name), var reason] => $"--name: {reason}",
                [nameof(MeshOptions.NetworkName) or nameof(MeshOptions.NetworkKey), var reason] => $"--network: {reason}",
                _ => invalid.Message,
            });
        }
        catch (Exception failed) when (failed is MeshException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CliException(ExitCodes.Failed, Printable.Of($"pigeon {verb}: {failed.Message}"), failed);
        }
    }

    private static Option<T> Required<T>(Option<T> option)
    {
        option.Required = true;
        return option;
    }

    private static void Init(ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(Hub) is null != parsed.GetValue(Lan))
            throw Usage.Error("init", "give either <HUB-URL> or --lan; to use both, give the hub here, and --lan to pigeon join");
        string state = parsed.GetValue(State)!;
        string keyFile = MeshRoster.CreateNetwork(
            new()
            {
                SignalingUrl = parsed.GetValue(Hub), SignalingUrls = parsed.GetValue(OtherHubs) ?? [], LanDiscovery = parsed.GetValue(Lan),
                NetworkName = parsed.GetValue(Network).Value, Name = parsed.GetValue(Name), StatePath = state,
                NetworkKey = parsed.GetValue(FromKey) is { } file ? KeyCommand.Read("init", "--from-key", file).ToText() : null,
            },
            parsed.GetValue(NewRecoveryKey));
        env.Out.WriteLine(Printable.Of($"created the managed network '{parsed.GetValue(Network)}', with '{parsed.GetValue(Name)}' as its admin"));
        env.Out.WriteLine(Printable.Of($"the recovery key is in {keyFile}; it overrides all admins, so move it offline"));
        if (parsed.GetValue(FromKey) is not null)
            env.Out.WriteLine("each other member needs an invitation, and keeps its state directory; the key file no longer admits anyone");
        env.Out.WriteLine("next: pigeon join --state DIR --require-managed --http 8080 --http-token-file FILE, and then pigeon invite");
    }

    private static void Recover(ParseResult parsed, CliEnvironment env)
    {
        string? admin = parsed.GetValue(Remove);
        if (admin is null && (parsed.GetValue(LastValid) is not null || parsed.GetValue(MemberCommands.Force)))
            throw Usage.Error("recover", "--last-valid and --force require --remove ADMIN");
        bool isComplete = MeshRoster.Recover(
            parsed.GetValue(MemberState)!, parsed.GetValue(RecoveryKey)!.FullName, admin is null ? default(To?) : To.Parse(admin),
            parsed.GetValue(LastValid), parsed.GetValue(MemberCommands.Force));
        env.Out.WriteLine(Printable.Of(isComplete
            ? $"this member is an admin{(admin is null ? "" : $", and '{admin}' is removed")}; start it to tell the others, and move the key offline again"
            : $"this member is an admin; start it, and it removes '{admin}' once it has compared its roster with another member. Until then "
                + $"{RosterFiles.RecoveryName} in its state directory has a copy of the key; deleting that file cancels the removal"));
    }
}

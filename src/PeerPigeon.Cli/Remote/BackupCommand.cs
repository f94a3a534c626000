using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon backup</c> and <c>pigeon restore</c>: copy the state of a running peer to a file, and back to a stopped one.</summary>
internal static class BackupCommand
{
    private const string Fields = "file, peerId, time, losses, previousPath and previousPeerId.";

    private static readonly Argument<string> Target = new("FILE") { Description = "The file to write", HelpName = "FILE" };
    private static readonly Argument<FileInfo?> Source = CliOptions.FileArgument("FILE", "A file that pigeon backup wrote");

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("backup", "Copy the state of a running peer to a private file: keys, documents and durable messages.")
        {
            Target, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["PIGEON_TOKEN=$(cat token.txt) pigeon backup ~/shop.backup --node http://127.0.0.1:8080"],
            ("The file",
            [
                "It holds the peer's keys, but not the recovery key. The peer must have a token (--http-token-file), also on this machine.",
                "An existing FILE is replaced only by a complete and verified backup. It is kept as FILE.previous-N if it is not a backup",
                "of this peer, or if the peer has reported a loss since.",
            ]),
            ("With --json", [$"One backup line: {Fields}"]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("backup", parsed, env, node => BackUpAsync(node, parsed, env)));
        return verb;
    }

    public static Command CreateRestore(CliEnvironment env)
    {
        Option<string?> state = CliOptions.Directory("--state", "The state directory of a stopped peer, or a new directory");
        state.Required = true;
        Verb verb = new("restore", "Verify a backup, and restore it into a state directory.") { Source, state, NodeUrl.Json };
        verb.Sections =
        [
            ("Examples", ["pigeon restore ~/shop.backup --state shop"]),
            ("The directory",
            [
                "Its former state moves to DIR/before-restore-N, and its other files stay. Run this as the user that runs the peer.",
                "On Linux, root can run it too: the files then belong to the owner of DIR, so create DIR for that user first.",
                "The restored peer has the id of the original, so never run both.",
            ]),
            ("With --json", [$"One restored line: {Fields}"]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(async (parsed, _) =>
        {
            using StopSignals signals = new(env.Time);
            return await signals.RunAsync(() => RestoreAsync(parsed, parsed.GetValue(state)!, env, signals.Stopping));
        });
        return verb;
    }

    private static async Task BackUpAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string given = parsed.GetValue(Target)!;
        if (given is "-" || string.IsNullOrWhiteSpace(given) || given.Contains('\0'))
            throw Usage.Error("backup", $"FILE '{CliOptions.Shown(given)}' is not a file name; a backup holds keys, so it goes only to a file");
        string file = Path.GetFullPath(UserPath.Of(given));
        if (BackupTarget.FindFault(file) is { } fault)
            throw Usage.Error("backup", $"FILE '{CliOptions.Shown(given)}' {fault}; choose another file");

        MeshBackup backup = await GuardAsync("backup", BackupTarget.WriteAsync(
            file, stream => node.DownloadAsync(NodeRequest.Backup, NodeApiEndpoints.BackupMediaType, stream), node.Stopping));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("backup", JsonOf(file, backup));
        else
            env.Out.WriteLine(Printable.Of($"backed up peer {backup.PeerId} to {file} ({ProgressText.Bytes(new FileInfo(file).Length)})"));
        if (backup.PreviousPath is { } kept)
        {
            Warn("backup", env, $"the earlier file is kept as {kept}, because "
                + (backup.PreviousPeerId is { } other ? $"it is a backup of another peer, {other}" : "this backup may not have all that it has"));
        }

        foreach (string loss in backup.Losses)
            Warn("backup", env, $"the peer reports a loss: {loss}");
    }

    private static async Task<int> RestoreAsync(ParseResult parsed, string directory, CliEnvironment env, CancellationToken stop)
    {
        string file = parsed.GetValue(Source)!.FullName;
        MeshBackup backup = await GuardAsync("restore", IPeerPigeonMesh.RestoreAsync(file, directory, stop));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("restored", JsonOf(file, backup));
        }
        else
        {
            env.Out.WriteLine(Printable.Of(string.Create(
                CultureInfo.InvariantCulture, $"restored peer {backup.PeerId} into {directory}, as of {backup.Time:u}{AgeOf(backup, env)}")));
            env.Out.WriteLine("the peer fetches newer documents from other members, but lacks the durable messages that it has enqueued since");
            if (backup.PreviousPath is { } kept)
                env.Out.WriteLine(Printable.Of($"the former state is kept in {kept}; it is a state directory, and may have those messages"));
        }

        if (backup.PreviousPeerId is { } other)
            Warn("restore", env, $"the directory belonged to another peer, {other}, whose state is now in {backup.PreviousPath}");
        foreach (string loss in backup.Losses)
            Warn("restore", env, $"the backup was taken after a loss: {loss}");
        return ExitCodes.Success;
    }

    private static string AgeOf(MeshBackup backup, CliEnvironment env) =>
        (env.Time.GetUtcNow() - backup.Time).Days is > 0 and var days ? $" ({Counted.Of(days, "day")} ago)" : "";

    private static void Warn(string verb, CliEnvironment env, string text) => env.Error.WriteLine(Printable.Of($"pigeon {verb}: warning: {text}"));

    private static JObject JsonOf(string file, MeshBackup backup) => new()
    {
        ["file"] = file,
        ["peerId"] = backup.PeerId.ToString(),
        ["time"] = backup.Time.ToUnixTimeMilliseconds(),
        ["losses"] = new JArray(backup.Losses),
        ["previousPath"] = backup.PreviousPath,
        ["previousPeerId"] = backup.PreviousPeerId?.ToString(),
    };

    private static async Task<MeshBackup> GuardAsync(string verb, Task<MeshBackup> operation)
    {
        try
        {
            return await operation;
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCodes.Failed, Printable.Of($"pigeon {verb}: {error.Message}"), error);
        }
    }
}

using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon downgrade</c>: returns the state of a stopped peer to the format of versions 0.3.0 to 0.5.0.</summary>
internal static class DowngradeCommand
{
    public static Command Create(CliEnvironment env)
    {
        Option<string?> state = CliOptions.Directory("--state", "The state directory of a stopped peer");
        state.Required = true;
        Verb verb = new("downgrade", "Prepare a state directory for version 0.6.0, 0.5.0 or 0.4.0.") { state, NodeUrl.Json };
        verb.Sections =
        [
            ("Examples", ["pigeon downgrade --state shop"]),
            ("The directory",
            [
                "Nothing is lost, and this version still opens the result. The rooms in DIR/rooms are included.",
                "It changes nothing while a message is an event, is scheduled or has an ordering key. Those versions would not send it.",
                "Each database changes in one transaction, so the command can be repeated after any failure.",
            ]),
            ("With --json", ["One downgraded line for each database: file."]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => Run(Path.GetFullPath(parsed.GetValue(state)!), parsed.GetValue(NodeUrl.Json), env));
        return verb;
    }

    private static int Run(string root, bool isJson, CliEnvironment env)
    {
        try
        {
            Action<string> warn = warning => env.Error.WriteLine(Printable.Of($"pigeon downgrade: warning: {warning}"));
            string[] directories = FindStateDirectories(root);
            foreach (string directory in directories)
                RequireNoGuardedMessages(directory, warn);
            foreach (string directory in directories)
            {
                string file = Path.Combine(directory, SqliteDocumentStorage.FileName);
                using (PeerState.Lock(directory))
                    DocumentFile.Downgrade(file, warn);

                if (isJson)
                    env.WriteEvent("downgraded", new JObject { ["file"] = file });
                else
                    env.Out.WriteLine(Printable.Of($"versions 0.5.0 and 0.4.0 can open {directory}"));
            }

            return ExitCodes.Success;
        }
        catch (Exception error) when (error is IOException or RecordStorageException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCodes.Failed, Printable.Of($"pigeon downgrade: {error.Message}"), error);
        }
    }

    private static void RequireNoGuardedMessages(string directory, Action<string> warn)
    {
        OutgoingMessage? first = null;
        var count = 0;
        using (PeerState.Lock(directory))
        {
            IEnumerable<byte[]> heads = DocumentFile.ReadQueueHeads(Path.Combine(directory, SqliteDocumentStorage.FileName), warn);
            foreach (OutgoingMessage message in heads.Select(head => GuardedRows.ReadUnfinished(head)).OfType<OutgoingMessage>())
            {
                first ??= message;
                count++;
            }
        }

        if (first is null)
            return;
        throw new IOException(
            $"'{directory}' has {Counted.Of(count, "durable message")} with subscribers, a due time or an ordering key, such as "
            + $"{first.MessageId} on '{first.Topic}', which earlier versions would keep but not send; start this version, and let them finish, or "
            + "cancel or purge them. Nothing has been changed");
    }

    private static string[] FindStateDirectories(string root)
    {
        string rooms = Path.Combine(root, "rooms");
        string[] below = Directory.Exists(rooms) ? Directory.GetDirectories(rooms) : [];
        string[] found = [.. below.Order(StringComparer.Ordinal).Prepend(root).Where(IsStateDirectory)];
        return found.Length > 0 ? found : throw new IOException($"'{root}' is not a state directory; give the peer's StatePath or --state");
    }

    // Unlike File.Exists, listing fails for a directory that this user cannot read, which must not be skipped.
    private static bool IsStateDirectory(string directory) => Directory.Exists(directory)
        && Directory.EnumerateFiles(directory).Any(file => Path.GetFileName(file) is PeerState.KeyFileName or SqliteDocumentStorage.FileName);
}

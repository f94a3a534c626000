using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Keys;

/// <summary><c>pigeon key</c>: generates and rotates the key of a private network.</summary>
internal static class KeyCommand
{
    private const int DefaultHours = 24;
    private const string Header = "# The key of a private network. Anyone with this key can join and read all data. See `pigeon key --help`.\n";

    private static readonly Argument<string[]> Phrase = new("PHRASE") { Arity = ArgumentArity.ZeroOrMore, Hidden = true };
    private static readonly Argument<FileInfo?> KeyFile = CliOptions.FileArgument("FILE", "File with the network's key");
    private static readonly Option<int?> After = CliOptions.Number(
        "--after", 0, 8_760, "hours", $"Hours until the new message key is used, 0 to 8760; every member needs the file by then [default: {DefaultHours}]");
    private static readonly Option<bool> DropOld = new("--drop-old")
    {
        Description = "Remove old message keys instead of adding a new one"
    };

    public static Command Create(CliEnvironment env)
    {
        Verb make = new("new", "Print the key of a new private network.") { Phrase };
        make.Sections =
        [
            ("Examples", ["(umask 077; pigeon key new > family.key)", "pigeon join ws://127.0.0.1:3000 --network family --network-key-file family.key"]),
            ("Security", ["The key is random. Anyone with the file can join and read everything, so give it to members only, and not through the network itself."]),
            HelpWithSections.Exits,
        ];
        make.SetAction(parsed => New(parsed, env));

        Verb rotate = new("rotate", "Add a message key to a network's key, or drop old ones.") { KeyFile, After, DropOld };
        rotate.Sections =
        [
            ("Examples", ["pigeon key rotate family.key", "pigeon key rotate family.key --drop-old"]),
            ("Procedure",
            [
                "1. Rotate, and give the file to every member; each reads it at its next start. No messages are lost in the meantime.",
                "2. When the new key is in use, run pigeon store reencrypt on every member, until it reports 0 left.",
                "3. Drop the old keys, and give the file to every member again.",
                "Data that is still encrypted with a dropped key becomes unreadable. A file holds up to 8 message keys.",
                "To exclude a member, create a new key instead: rotation does not stop holders of this key from finding the network.",
            ]),
            HelpWithSections.Exits,
        ];
        rotate.SetAction(parsed => Rotate(parsed, env));

        Verb verb = new("key", "Create and rotate private network keys.") { make, rotate };
        verb.Sections = [("Examples", ["(umask 077; pigeon key new > family.key)", "pigeon key rotate family.key"]), HelpWithSections.Exits];
        return verb;
    }

    /// <summary>Reads the key from the file that an option names.</summary>
    /// <exception cref="CliException">The file cannot be read or contains no valid key.</exception>
    public static NetworkKey Read(string verb, string option, FileInfo file) =>
        NetworkKey.TryParse(SecretFile.Read(verb, option, file), out NetworkKey? key, out string? error)
            ? key
            : throw new CliException(ExitCodes.UsageError, $"pigeon {verb}: {option} '{CliOptions.Shown(file.Name)}': {error}");

    private static int New(ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(Phrase) is { Length: > 0 })
            throw new CliException(
                ExitCodes.UsageError,
                "pigeon key new: passphrases are not accepted, because they can be guessed; omit the argument to generate a random key");
        env.Out.Write(Header + NetworkKey.Create().ToText());
        return ExitCodes.Success;
    }

    private static int Rotate(ParseResult parsed, CliEnvironment env)
    {
        FileInfo file = parsed.GetValue(KeyFile)!;
        NetworkKey key = Read("key rotate", "FILE", file);
        DateTimeOffset now = env.Time.GetUtcNow();
        DateTimeOffset from = now.AddHours(parsed.GetValue(After) ?? DefaultHours);
        bool drops = parsed.GetValue(DropOld);
        if (drops && parsed.GetValue(After) is not null)
            throw new CliException(ExitCodes.UsageError, "pigeon key rotate: --after is for a new message key, and --drop-old adds none; give one of them");
        if (key.PendingFrom(now) is { } pending)
        {
            throw new CliException(
                ExitCodes.UsageError,
                $"pigeon key rotate: a new message key is already pending and takes effect at {Time(pending)}; give the file to every member, and run this command again after that");
        }

        if (drops && key.WithoutOld(now).MessageKeyCount == key.MessageKeyCount)
            throw new CliException(ExitCodes.UsageError, "pigeon key rotate: the file has no old message keys, so there is nothing to drop");
        if (!drops && key.MessageKeyCount >= NetworkKey.MaxMessageKeys)
        {
            throw new CliException(
                ExitCodes.UsageError,
                $"pigeon key rotate: the file has {key.MessageKeyCount} message keys, which is the limit, and stored data may still need the oldest; "
                + "run pigeon store reencrypt on every member, and then make room with --drop-old");
        }

        NetworkKey changed = drops ? key.WithoutOld(now) : key.Rotate(from);
        Replace(file, Header + changed.ToText());
        int dropped = key.MessageKeyCount - changed.MessageKeyCount;
        env.Out.WriteLine(drops
            ? $"{Counted.Of(dropped, "message key")} dropped; give the file to every member again"
            : from <= now
                ? "a new message key is used at once; members cannot read messages encrypted with it until they have the file and restart"
                : $"a new message key is used from {Time(from)} on; give the file to every member and restart them before then");
        return ExitCodes.Success;
    }

    private static string Time(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd HH:mm} UTC";

    // Rewrite in place to keep the owner and permissions, for a service that runs as another user. After a crash, the .new file has the key.
    private static void Replace(FileInfo file, string text)
    {
        string draft = file.FullName + ".new", state = "is unchanged";
        try
        {
            Write(PrivateFiles.Create(draft, FileMode.Create, inherits: false), text);
            FileStream truncated = new(file.FullName, FileMode.Truncate, FileAccess.Write);
            state = $"may be damaged; the complete key is in '{draft}'";
            Write(truncated, text);
            File.Delete(draft);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCodes.Failed,
                Printable.Of($"pigeon key rotate: '{file.Name}' cannot be written, and {state}: {refused.Message.TrimEnd('.')}; check the permissions of the file and its directory"), refused);
        }
    }

    private static void Write(FileStream file, string text)
    {
        using (file)
        {
            file.Write(System.Text.Encoding.UTF8.GetBytes(text));
            file.Flush(flushToDisk: true);
        }
    }
}

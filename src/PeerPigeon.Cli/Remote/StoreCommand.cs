using System.CommandLine;
using System.Net.Http.Headers;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon store</c>: reads and writes the shared document store through a running peer.</summary>
internal static partial class StoreCommand
{
    private const int MaxListed = 100_000_000;

    private static readonly Argument<string> Name = new("NAME")
    {
        Description = "Document name: this peer's document if it exists, otherwise the shared one. Use @OWNER/NAME for another peer's",
    };

    private static readonly Argument<string> Reader = new("ID")
    {
        Description = "The reader: a name, a peer id, or a unique id prefix",
    };

    private static readonly Option<string?> Space = SpaceOption(
        "Who can read and write the document [default: unchanged if this peer owns one of that name, otherwise private]");
    private static readonly Option<string?> InSpace = SpaceOption(
        "Space to use if an owned and a shared document have the same name [default: this peer's]");
    private static readonly Option<string?> OnlySpace = SpaceOption("Only documents in this space [default: all]");

    private static readonly Option<string?> Owner = new("--owner")
    {
        Description = "The peer that owns the document: its id, or a unique id prefix",
        HelpName = "ID",
    };

    private static readonly Option<string?> IfVersion = new("--if-version")
    {
        Description = "Require this current version, as shown by get --json; '' (empty) requires that the document does not exist [default: any version]",
        HelpName = "VERSION",
        CustomParser = result =>
        {
            string version = result.Tokens[^1].Value;
            if (version.Length > 0 && (version.Contains('"') || !EntityTagHeaderValue.TryParse($"\"{version}\"", out _)))
                result.AddError($"--if-version '{CliOptions.Shown(version)}' is not a version; use the one that pigeon store get --json shows, without quotes");
            return version;
        },
    };

    private static readonly Option<string?> Prefix = new("--prefix")
    {
        Description = "Only documents whose names begin with this, ignoring the owner [default: all]", HelpName = "TEXT"
    };

    private static readonly Option<int?> Limit = CliOptions.Number("--limit", 1, MaxListed, "documents", "Maximum number of documents to list [default: all]");

    private static readonly Option<int?> Ttl = CliOptions.Number(
        "--ttl", 1, int.MaxValue, "seconds", "Seconds after which the document is deleted, unless it is written again [default: never]");

    private static readonly Option<int?> Copies = CliOptions.Number(
        "--copies", 1, DocumentFields.MaxCopies, "members",
        $"Succeed only when this many other members have the change on their disks, within {DocumentFields.TimeoutSeconds} s [default: do not wait]");

    private static readonly Option<string?> Bucket = BucketOption.One("The bucket, which the peer must keep [default: default]");

    private static readonly Option<bool> AsDefault = new("--default")
    {
        Description = "Supply a default (shared unless --space is given): write only if absent, lose to every other write, and print the current value",
    };

    private static readonly Option<bool> Current = new("--current") { Description = "Print existing documents first" };

    private static readonly (string Title, IReadOnlyList<string> Lines) Spaces = (
        "Spaces",
        [
            "private  its owner writes it; the owner and readers added with pigeon store grant read it",
            "public   every member reads it, its owner writes it",
            "shared   every member reads and writes it",
            "frozen   every member reads it, and it cannot be changed; its owner can delete it",
        ]);

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("store", "Read and write replicated documents through a running peer.")
        {
            Sub(
                "store", "put", "Write a document.", env, PutAsync, [Name, ValueInput.Text],
                [Space, IfVersion, AsDefault, Ttl, Copies, ValueInput.File, ValueInput.AsText],
                [
                    "pigeon store put list/milk \"2 l\" --space shared",
                    "pigeon store put settings --file settings.json",
                    "date | pigeon store put last-run -",
                ],
                ["One stored line; its document field has name, value, space, writer, timestamp (ms since 1970), version, networkName, verified, readers, history."],
                Spaces,
                (
                    "Files",
                    [
                        "In files and standard input, the byte-order mark, line ending style and final newline are ignored.",
                        "Input that starts like JSON but is invalid is rejected with a line number; --text stores it unchanged.",
                        "By default a value is limited to 4 MiB of JSON, or just under 3 MiB if it is private (storage.document-bytes).",
                        "Numeric input is stored as a number. To keep it as text, put it in quotes: '\"1.10\"'.",
                    ])),
            Sub(
                "store", "get", "Read a document.", env, GetAsync, [Name], [Owner, InSpace],
                ["pigeon store get list/milk", "pigeon store get news --owner edge-1", "pigeon store get settings --json | jq .document.version"],
                ["One document line; its document field is the same as in pigeon store put."],
                (
                    "Output",
                    [
                        "Only the value: strings unquoted, anything else as JSON. If the document is not found, the exit code is 1 (not_found).",
                        $"On a terminal control characters are escaped and {Printable.MaxLength:#,0} characters shown; redirected output is complete.",
                    ])),
            Sub(
                "store", "list", "List the documents, by name.", env, ListAsync, [], [Prefix, Owner, OnlySpace, Limit],
                ["pigeon store list", "pigeon store list --prefix list/ --space shared", "pigeon store list --json | jq -r .document.name"],
                ["One document-listed line for each; its document field has name, space, writer, timestamp (ms since 1970), version, bytes, arrived, isReadable."],
                (
                    "Columns",
                    [
                        "space    private, public, shared or frozen",
                        "written  time of the last write, in UTC, by the writer's clock",
                        "size     size of the value as JSON",
                        "read     whether this peer can read it, or the percentage received so far",
                        "name     prefixed with its owner, if it has one; pigeon store get accepts this form",
                    ])),
            Sub(
                "store", "delete", "Delete a document.", env, DeleteAsync, [Name], [Owner, InSpace, IfVersion, Copies],
                ["pigeon store delete list/milk"],
                ["One deleted line: name, deleted (false: the document did not exist)."]),
            Sub(
                "store", "watch", "Print document changes until Ctrl+C.", env, WatchAsync, [], [Prefix, Current],
                ["pigeon store watch --prefix list/", "pigeon store watch --json"],
                [
                    "A ready line, then one document-changed line for each change: name, document (as in pigeon store put;",
                    "null: it was deleted, or this peer cannot read it), isDeleted. Rapid changes to a document may be reported as one.",
                ]),
        };
        foreach ((string name, string description) in ((string, string)[])
            [
                ("grant", "Grant a peer read access to a private document."),
                ("revoke", "Revoke a peer's read access to a private document. It may keep what it has already read."),
            ])
        {
            verb.Subcommands.Add(Sub(
                "store", name, description, env, (node, parsed, _) => ChangeReadersAsync(node, parsed, env, name), [Name, Reader], [],
                [$"pigeon store {name} diary edge-1"],
                ["One stored line, as in pigeon store put; document.readers lists the readers' ids."]));
        }

        foreach (Verb more in CollectionVerbs(env).Concat(UsageVerbs(env)).Concat(MaintenanceVerbs(env)))
            verb.Subcommands.Add(more);
        verb.Sections = NodeVerb.Help(
            [
                "pigeon store put list/milk \"2 l\" --space shared --node http://127.0.0.1:8080", "pigeon store get list/milk", "pigeon store list",
            ],
            Spaces,
            (
                "With --json",
                [
                    "Lines named stored, document, document-listed, deleted or document-changed;",
                    "each subcommand's help lists the fields, for example pigeon store put --help.",
                ]));
        return verb;
    }

    // Creates a subcommand with --bucket.
    private static Verb Sub(
        string parent, string name, string description, CliEnvironment env, Func<NodeClient, ParseResult, CliEnvironment, Task> handler,
        Argument[] arguments, Option[] options, string[] examples, string[] json, params (string Title, IReadOnlyList<string> Lines)[] more)
    {
        bool hasOwn = Array.Exists(options, option => option.Name == Bucket.Name);
        return NodeVerb.Sub(parent, name, description, env, handler, arguments, hasOwn ? options : [Bucket, .. options], examples, json, more);
    }

    private static Option<string?> SpaceOption(string description)
    {
        Option<string?> option = new("--space")
        {
            Description = description,
            HelpName = string.Join('|', DocumentFields.Spaces),
            CustomParser = static result =>
            {
                string space = result.Tokens[^1].Value;
                if (!DocumentFields.Spaces.Contains(space))
                    result.AddError($"--space '{CliOptions.Shown(space)}' must be private, public, shared or frozen");
                return space;
            },
        };
        option.CompletionSources.Add([.. DocumentFields.Spaces]);
        return option;
    }
}

using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

// store map, store set and store counter.
internal static partial class StoreCommand
{
    // Web servers accept a request line of 8 kB.
    private const int MaxElementInUrl = 6000;

    private static readonly Argument<string> Collection = new("NAME") { Description = "Collection name; pigeon store usage lists them" };
    private static readonly Argument<string> Field = new("FIELD") { Description = "Field name" };

    private static readonly Argument<string?> OnlyField = new("FIELD")
    {
        Description = "Only this field [default: the whole map]", Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Argument<long?> Amount = new("AMOUNT")
    {
        Description = "Amount to add; may be negative [default: 1]", Arity = ArgumentArity.ZeroOrOne,
    };

    private static IEnumerable<Verb> CollectionVerbs(CliEnvironment env)
    {
        Option[] withValue = [Copies, ValueInput.File, ValueInput.AsText];
        yield return CollectionVerb(
            "map", "stock", "Read and change a shared map.", env,
            Change("map", "put", "Write a field.", "stock apple 3", HttpMethod.Put, [Field, ValueInput.Text], [AsDefault, .. withValue], "written", "written"),
            Change("map", "remove", "Remove a field.", "stock apple", HttpMethod.Delete, [Field], [Copies], "removed", "not present"));
        yield return CollectionVerb(
            "set", "fruit", "Read and change a shared set.", env,
            Sub(
                "store set", "contains", "Print whether the set has an element: true or false.", env, ContainsAsync, [Collection, ValueInput.Text],
                [ValueInput.File, ValueInput.AsText], ["pigeon store set contains fruit pear"], ["One set line: name, value."]),
            Change("set", "add", "Add an element.", "fruit pear", HttpMethod.Post, [ValueInput.Text], withValue, "added", "already present"),
            Change("set", "remove", "Remove an element.", "fruit pear", HttpMethod.Post, [ValueInput.Text], withValue, "removed", "not present"));
        yield return CollectionVerb(
            "counter", "visits", "Read and change a shared counter.", env,
            Sub(
                "store counter", "add", "Add to the counter and print its new value.", env, CountAsync, [Collection, Amount], [Copies],
                ["pigeon store counter add visits", "pigeon store counter add stock -5"], ["One counter line: name, value."]));

        Verb Change(
            string kind, string name, string description, string example, HttpMethod method, Argument[] arguments, Option[] options, string changed,
            string unchanged) => Sub(
            $"store {kind}", name, description, env,
            async (node, parsed, _) => await ChangeAsync(
                node, parsed, env, method,
                CollectionPath(
                    kind, parsed, ("field", arguments.Contains(Field) ? parsed.GetValue(Field) : null),
                    ("remove", (kind, name) is ("set", "remove") ? "true" : null), CopiesOf(parsed),
                    options.Contains(AsDefault) ? FlagOf("default", AsDefault, parsed) : ("default", null)),
                arguments.Contains(ValueInput.Text) ? await ValueInput.ReadAsync($"store {kind} {name}", parsed, env, node.Stopping) : null,
                (changed, unchanged)),
            [Collection, .. arguments], options, [$"pigeon store {kind} {name} {example}"], ["One changed line: name, changed."]);
    }

    // Creates the verb of a collection type, with the common subcommands and its own.
    private static Verb CollectionVerb(string kind, string example, string description, CliEnvironment env, params Verb[] own)
    {
        string parent = $"store {kind}";
        Verb verb = new(kind, description)
        {
            Sub(
                parent, "get", kind == "map" ? "Print the map, or one field." : $"Print the {kind}.", env,
                (node, parsed, _) => GetCollectionAsync(node, parsed, env, kind),
                kind == "map" ? [Collection, OnlyField] : [Collection], [], [$"pigeon {parent} get {example}"],
                [$"One {kind} line: name, value{(kind == "map" ? "; with FIELD also conflicts" : "")}."]),
        };
        foreach (Verb more in own)
            verb.Subcommands.Add(more);
        verb.Subcommands.Add(Sub(
            parent, "clear", "Remove all contents. Concurrent additions by other members are kept.", env,
            (node, parsed, _) =>
                ChangeAsync(node, parsed, env, HttpMethod.Delete, CollectionPath(kind, parsed, CopiesOf(parsed)), body: null, ("cleared", "cleared")),
            [Collection], [Copies], [$"pigeon {parent} clear {example}"], ["One changed line: name, changed."]));
        verb.Subcommands.Add(Sub(
            parent, "watch", "Print the value now and after each change, until Ctrl+C.", env,
            (node, parsed, _) => WatchCollectionAsync(node, parsed, env, kind), [Collection], [], [$"pigeon {parent} watch {example}"],
            [$"One {kind} line each time: name, value."]));
        verb.Sections = NodeVerb.Help(
            [$"pigeon {parent} get {example}"], ("With --json", [$"Lines named {kind} or changed; each subcommand's help lists the fields, for example pigeon {parent} get --help."]));
        return verb;
    }

    private static string CollectionPath(string kind, ParseResult parsed, params (string Name, string? Value)[] query) =>
        PathOf($"api/{kind}s", parsed.GetValue(Collection)!, [.. query, BucketOf(parsed)]);

    private static async Task GetCollectionAsync(NodeClient node, ParseResult parsed, CliEnvironment env, string kind)
    {
        string path = CollectionPath(kind, parsed, ("field", kind == "map" ? parsed.GetValue(OnlyField) : null));
        Show(kind, await node.GetAsync<CollectionBody>(path), parsed, env);
    }

    private static async Task CountAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string path = CollectionPath("counter", parsed, ("amount", parsed.GetValue(Amount)?.ToString(CultureInfo.InvariantCulture)), CopiesOf(parsed));
        Show("counter", await node.SendAsync<CollectionBody>(new(HttpMethod.Post, path)), parsed, env);
    }

    private static async Task WatchCollectionAsync(NodeClient node, ParseResult parsed, CliEnvironment env, string kind)
    {
        await foreach (RawJson change in await node.OpenAsync(CollectionPath(kind, parsed, ("watch", "true")), env.Out))
            Show(kind, new(change.StringField("name") ?? "", new AnyJson(change.ToToken()["value"])), parsed, env);
    }

    private static async Task ContainsAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Verb = "store set contains";
        string element = JsonText.Of(await ValueInput.ReadAsync(Verb, parsed, env, node.Stopping));
        if (Uri.EscapeDataString(element).Length is > MaxElementInUrl and var length)
            throw Usage.Error(Verb, $"the element takes {length} characters in a URL, and the limit is {MaxElementInUrl}; use pigeon store set get");
        CollectionBody answer = await node.GetAsync<CollectionBody>(CollectionPath("set", parsed, ("element", element)));

        // An older peer ignores the element, and returns the whole set.
        if (answer.Value?.Token.Type != JTokenType.Boolean)
            throw new CliException(ExitCodes.Failed, $"pigeon {Verb}: this needs a peer of version 0.8.0 or later; upgrade that peer");
        Show("set", answer, parsed, env);
    }

    private static async Task ChangeAsync(
        NodeClient node, ParseResult parsed, CliEnvironment env, HttpMethod method, string path, JToken? body,
        (string Changed, string Unchanged) words)
    {
        CollectionChangedBody answer = await node.SendAsync<CollectionChangedBody>(new(method, path, body));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("changed", new JObject(new JProperty("name", parsed.GetValue(Collection)), answer.ToJson().Properties()));
        else if (answer.Value is { } current)
            ValueInput.Write(current.Token, env);
        else
            env.Out.WriteLine(answer.Changed ? words.Changed : words.Unchanged);
    }

    private static void Show(string kind, CollectionBody answer, ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent(kind, answer);
        else
            ValueInput.Write(BodyJson.Of(answer.Value), env);
    }
}

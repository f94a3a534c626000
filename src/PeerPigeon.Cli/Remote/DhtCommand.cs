using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon dht</c>: puts, gets and deletes DHT values through a running peer.</summary>
internal static class DhtCommand
{
    private static readonly Argument<string> Key = new("KEY") { Description = "The key; any text" };

    private static readonly Option<string?> Readers = new("--readers")
    {
        Description = "Ids of the peers that can read the value, separated by commas, in addition to the writer [default: every member]", HelpName = "ID,ID"
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("dht", "Read and write records in the distributed hash table, through a running peer.")
        {
            NodeVerb.Sub(
                "dht", "put", "Store a value under a key.", env, PutAsync, [Key, ValueInput.Text], [Readers, ValueInput.File, ValueInput.AsText],
                ["pigeon dht put motd \"be kind\"", "pigeon dht put limits '{\"players\":8}'"],
                ["One stored line: key, networkName, owners (other members that store it), shortfall (the reason, if there are none)."]),
            NodeVerb.Sub(
                "dht", "get", "Read the value of a key.", env, GetAsync, [Key], [],
                ["pigeon dht get motd", "pigeon dht get limits --json | jq .record.value.players"],
                ["One record line; its record field has key, value, publisher, timestamp, networkName, verified, expires (both times in ms since 1970)."],
                (
                    "Output",
                    [
                        "Only the value: strings unquoted, anything else as JSON. If the key is not found, the exit code is 1 (not_found).",
                        $"On a terminal control characters are escaped and {Printable.MaxLength:#,0} characters shown; redirected output is complete.",
                    ])),
            NodeVerb.Sub(
                "dht", "delete", "Delete the value under a key.", env, DeleteAsync, [Key], [],
                ["pigeon dht delete motd"],
                ["One deleted line: key, networkName."]),
        };
        verb.Sections = NodeVerb.Help(["pigeon dht put motd \"be kind\" --node http://127.0.0.1:8080", "pigeon dht get motd", "pigeon dht delete motd"],
            ("With --json", ["One line: stored, record or deleted; each subcommand's help lists the fields, for example pigeon dht put --help."]));
        return verb;
    }

    private static string PathOf(ParseResult parsed) => parsed.GetValue(Key) is { Length: > 0 } key
        ? "api/dht/" + Uri.EscapeDataString(key)
        : throw new CliException(ExitCodes.UsageError, "pigeon dht: KEY is empty; specify a key");

    private static async Task PutAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        JToken value = await ValueInput.ReadAsync("dht put", parsed, env, node.Stopping);
        string query = parsed.GetValue(Readers) is { } readers ? $"?readers={Uri.EscapeDataString(readers)}" : "";
        RecordKeptBody put = await node.SendAsync<RecordKeptBody>(new(HttpMethod.Put, PathOf(parsed) + query, value));
        string shortfall = put.Shortfall is null ? "" : $": {NodeText.Of(put.Shortfall)}";
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("stored", put);
        else
            env.Out.WriteLine($"stored in {NodeText.Of(put.NetworkName)} by {Counted.Of(put.Owners, "other member")}{shortfall}");
    }

    private static async Task GetAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        RecordBody found = await node.GetAsync<RecordBody>(PathOf(parsed));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("record", ("record", found.ToJson()));
        else
            ValueInput.Write(BodyJson.Of(found.Value), env);
    }

    private static async Task DeleteAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        RecordKeptBody deleted = await node.SendAsync<RecordKeptBody>(new(HttpMethod.Delete, PathOf(parsed)));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("deleted", ("key", parsed.GetValue(Key)), ("networkName", deleted.NetworkName));
        else
            env.Out.WriteLine($"deleted in {NodeText.Of(deleted.NetworkName)}");
    }
}

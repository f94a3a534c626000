using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary>Shared code for the verbs that call the HTTP API of a running peer.</summary>
internal static class NodeVerb
{
    /// <summary>Runs a verb until it completes or a stop signal arrives.</summary>
    public static async Task<int> RunAsync(string verb, ParseResult parsed, CliEnvironment env, Func<NodeClient, Task> handler)
    {
        using StopSignals signals = new(env.Time);
        using NodeClient node = new(verb, NodeUrl.Of(verb, parsed, env), env.Variable(NodeUrl.TokenVariable), signals.Stopping);
        return await signals.RunAsync(async () =>
        {
            await handler(node);
            return signals.ExitCode ?? ExitCodes.Success;
        });
    }

    /// <summary>The same for a verb that may have <see cref="AllRooms.Option"/>.</summary>
    public static Task<int> RunAsync(
        string verb, ParseResult parsed, CliEnvironment env, Func<NodeClient, ParseResult, CliEnvironment, Task> handler) => RunAsync(
        verb, parsed, env,
        node => parsed.GetValue(AllRooms.Option) ? AllRooms.RunAsync(verb, node, parsed, env, handler) : handler(node, parsed, env));

    /// <summary>Checks an argument with the library's own rules, and turns a refusal into a usage error.</summary>
    public static T Validate<T>(string verb, Func<T> check)
    {
        try
        {
            return check();
        }
        catch (MeshException invalid)
        {
            throw Usage.Error(verb, invalid.Message, invalid);
        }
    }

    /// <summary>Creates a subcommand, for example <c>dht put</c>.</summary>
    /// <param name="parent">The name of the parent verb.</param>
    /// <param name="name">The name of the subcommand.</param>
    /// <param name="description">The description for the help.</param>
    /// <param name="env">The process environment.</param>
    /// <param name="arguments">The arguments, in order.</param>
    /// <param name="options">The options in addition to <c>--node</c>, <c>--room</c> and <c>--json</c>.</param>
    /// <param name="examples">The examples for the help.</param>
    /// <param name="json">The help text on <c>--json</c>.</param>
    /// <param name="more">Further help sections.</param>
    public static Verb Sub(
        string parent, string name, string description, CliEnvironment env, Func<NodeClient, ParseResult, CliEnvironment, Task> handler,
        Argument[] arguments, Option[] options, string[] examples, string[] json, params (string Title, IReadOnlyList<string> Lines)[] more)
    {
        Verb verb = new(name, description);
        foreach (Argument argument in arguments)
            verb.Arguments.Add(argument);
        foreach (Option option in options)
            verb.Options.Add(option);
        verb.Options.Add(NodeUrl.Option);
        verb.Options.Add(NodeUrl.Room);
        verb.Options.Add(NodeUrl.Json);
        verb.Sections = Help(examples, [.. more, ("With --json", json)]);
        verb.SetAction((parsed, _) => RunAsync($"{parent} {name}", parsed, env, handler));
        return verb;
    }

    /// <summary>The sections of its help.</summary>
    public static IReadOnlyList<(string Title, IReadOnlyList<string> Lines)> Help(
        IReadOnlyList<string> examples, params IReadOnlyList<(string Title, IReadOnlyList<string> Lines)> more) =>
        [("Examples", examples), .. more, NodeUrl.Environment, HelpWithSections.Exits];
}

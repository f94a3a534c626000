using System.CommandLine;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Join;

/// <summary><c>--expose</c> and <c>--forward</c>.</summary>
internal static class PortOptions
{
    public static readonly Option<string[]> Expose = new("--expose")
    {
        Description = "Let members reach a TCP server as a service, for example ssh=127.0.0.1:22; repeatable. Needs a private or managed network",
        HelpName = "SERVICE=HOST:PORT",
        Arity = ArgumentArity.OneOrMore,
    };

    public static readonly Option<string[]> Forward = new("--forward")
    {
        Description = "Forward a TCP port of 127.0.0.1, or of IP, to a member's service, for example 2222=shop-31/ssh; repeatable",
        HelpName = "[IP:]PORT=MEMBER/SERVICE",
        Arity = ArgumentArity.OneOrMore,
    };

    public static ExposeRule[] ReadExposed(ParseResult parsed, bool isPrivate)
    {
        ExposeRule[] rules = Read(parsed, Expose, ExposeRule.Parse);
        return isPrivate || rules.Length == 0 ? rules : throw Usage.Error("join", $"--expose: {ExposeRule.NeedsPrivateNetwork}");
    }

    public static ForwardRule[] ReadForwarded(ParseResult parsed) => Read(parsed, Forward, ForwardRule.Parse);

    private static T[] Read<T>(ParseResult parsed, Option<string[]> option, Func<string, T> parse)
    {
        try
        {
            return [.. (parsed.GetValue(option) ?? []).Select(parse)];
        }
        catch (FormatException invalid)
        {
            throw Usage.Error("join", $"{option.Name}: {invalid.Message}", invalid);
        }
    }
}

using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>--member</c>: lets an admin run a verb at another member.</summary>
internal static class MemberOption
{
    public static Option<string?> Option { get; } = new("--member")
    {
        Description = "At an admin of a managed network: run it at the member with this name or whole id", HelpName = "NAME",
    };

    /// <summary>The name or id of the selected member; null for the node itself.</summary>
    public static string? Read(string verb, ParseResult parsed)
    {
        if (parsed.GetValue(Option) is not { } member)
            return null;
        NodeVerb.Validate(verb, () => To.Parse(member));
        // As a segment of the path, ".." would select the node itself.
        return member.Trim('.').Length > 0
            ? member
            : throw Usage.Error(verb, $"--member '{member}' is not a member's name; use one from pigeon members");
    }
}

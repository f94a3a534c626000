using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon forget</c>: makes a running peer forget members that are gone for good.</summary>
internal static class ForgetCommand
{
    private static readonly Argument<string?> Member = new("MEMBER") { Description = "A member's name or full id", Arity = ArgumentArity.ZeroOrOne };
    private static readonly Option<string?> Tag = new("--tag") { Description = "Forget all absent members with this tag", HelpName = "KEY=VALUE" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("forget", "Make a running peer forget absent members, so that its messages to all leave them out.")
        {
            Member, Tag, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon forget shop-31 --node http://127.0.0.1:8080", "pigeon forget --tag role=api"],
            ("Effect", ["Waiting messages stay, and a member that returns belongs again. In a managed network, use pigeon remove."]),
            ("With --json", ["One forgotten line, whose field forgotten lists the ids."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("forget", parsed, env, async node =>
        {
            ForgottenBody answer = await node.CallAsync(FleetOperations.Forget, SelectionOf(parsed));
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("forgotten", answer);
            else
                env.Out.WriteLine($"{Counted.Of(answer.Forgotten.Length, "member")} forgotten");
        }));
        return verb;
    }

    private static ForgetRequest SelectionOf(ParseResult parsed)
    {
        string? member = parsed.GetValue(Member);
        string? tag = parsed.GetValue(Tag);
        if ((member is null) == (tag is null))
            throw Usage.Error("forget", "give either MEMBER or --tag");
        NodeVerb.Validate("forget", () => tag is null ? To.Parse(member!) : MessagingFields.Tagged(tag));
        return new(member, tag);
    }
}

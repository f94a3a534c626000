using System.CommandLine;
using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Join;

/// <summary>The options <c>--name</c> and <c>--tag</c> of <c>pigeon join</c>.</summary>
internal static class ProfileOptions
{
    public static readonly Option<string?> Name = new("--name")
    {
        Description = "A name that members can use in place of this peer's id: 1 to 64 characters without white space",
        HelpName = "NAME",
    };

    public static readonly Option<string[]> Tag = new("--tag")
    {
        Description = "A label by which members can select this peer, such as role=edge; repeat it for up to 32",
        HelpName = "KEY=VALUE",
        Arity = ArgumentArity.OneOrMore,
    };

    /// <exception cref="CliException">The name or a tag is invalid.</exception>
    public static (string? Name, IReadOnlyDictionary<string, string> Tags) Read(ParseResult parsed, bool hasExplicitId)
    {
        MeshOptions profile = new() { Name = parsed.GetValue(Name) };
        try
        {
            foreach ((string key, string value) in (parsed.GetValue(Tag) ?? []).Select(MessagingFields.SplitTag))
            {
                if (!profile.Tags.TryAdd(key, value))
                    throw Usage.Error("join", $"--tag '{CliOptions.Shown(key)}' is given twice; give each key one value");
            }

            if (profile.Name is not null || profile.Tags.Count > 0)
            {
                if (hasExplicitId)
                    throw Usage.Error("join", "--name and --tag are signed, and a peer with --peer-id has no key; use --state to keep an id");
                profile.Validate();
            }
        }
        catch (Exception invalid) when (invalid is MeshException or ValidationException)
        {
            throw Usage.Error("join", invalid.Message.Split(": ", 2) switch
            {
                [nameof(MeshOptions.Name), var reason] => $"--name: {reason}",
                [nameof(MeshOptions.Tags), var reason] => $"--tag: {reason}",
                _ => $"--tag: {invalid.Message}",
            });
        }

        return (profile.Name, profile.Tags.AsReadOnly());
    }
}

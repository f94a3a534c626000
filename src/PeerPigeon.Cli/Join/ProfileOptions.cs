using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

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
        string? name = parsed.GetValue(Name);
        Dictionary<string, string> tags = new(StringComparer.Ordinal);
        foreach ((string key, string value) in (parsed.GetValue(Tag) ?? []).Select(SplitTag))
        {
            if (!tags.TryAdd(key, value))
                throw Usage.Error("join", $"--tag '{CliOptions.Shown(key)}' is given twice; give each key one value");
        }

        if (hasExplicitId && (name is not null || tags.Count > 0))
            throw Usage.Error("join", "--name and --tag are signed, and a peer with --peer-id has no key; use --state to keep an id");
        if (name is not null && Labels.ValidateName(name) is { } badName)
            throw Usage.Error("join", $"--name: {badName}");
        return Labels.ValidateTags([.. tags]) is { } badTags ? throw Usage.Error("join", $"--tag: {badTags}") : (name, tags);
    }

    private static (string Key, string Value) SplitTag(string tag)
    {
        try
        {
            return MessagingFields.SplitTag(tag);
        }
        catch (MeshException invalid)
        {
            throw Usage.Error("join", $"--tag: {invalid.Message}");
        }
    }
}

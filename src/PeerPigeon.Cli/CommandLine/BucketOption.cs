using System.CommandLine;
using PeerPigeon.Actors.Documents;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>The option <c>--bucket</c>, checked with the library's own rules.</summary>
internal static class BucketOption
{
    /// <summary>The buckets that <c>pigeon join</c> keeps; an empty name stands for none.</summary>
    public static Option<string[]?> Kept { get; } = new("--bucket")
    {
        Description = "A bucket of documents to keep; repeat it, or use '*' for all or '' for none. Others are erased from --state [default: storage.buckets in --config, or default]",
        HelpName = "NAME",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = static result =>
        {
            string[] names = result.Tokens is [{ Value: "" }] ? [] : [.. result.Tokens.SelectMany(token => token.Value.Split(','))];
            if (BucketSettings.Validate(names) is { } error)
                result.AddError($"--bucket: {error}");
            return names;
        },
    };

    /// <summary>The one bucket that a command works on.</summary>
    public static Option<string?> One(string description) => new("--bucket")
    {
        Description = description,
        HelpName = "NAME",
        CustomParser = static result =>
        {
            string name = result.Tokens[^1].Value;
            if ((name == "*" ? "'*' is not the name of a bucket; name one" : BucketSettings.Validate([name])) is { } error)
                result.AddError($"--bucket: {error}");
            return name;
        },
    };
}

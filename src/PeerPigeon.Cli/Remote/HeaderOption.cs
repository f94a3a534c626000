using System.CommandLine;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Remote;

/// <summary>The option <c>--header</c> of <c>pigeon pub</c>, <c>pigeon ask</c> and <c>pigeon queue add</c>.</summary>
internal static class HeaderOption
{
    public static readonly Option<string[]> Option = new("--header")
    {
        Description = "A header that travels beside the value, such as tenant=north; repeatable",
        HelpName = "NAME=VALUE",
        Arity = ArgumentArity.OneOrMore,
    };

    /// <summary>Returns the field <c>headers</c> of the request, or null without headers.</summary>
    /// <exception cref="Shell.CliException">A header is malformed or repeated.</exception>
    public static Dictionary<string, string>? Read(string verb, ParseResult parsed)
    {
        Dictionary<string, string> headers = new(StringComparer.Ordinal);
        foreach (string header in parsed.GetValue(Option) ?? [])
        {
            if (header.Split('=', 2) is not [var name, var value])
                throw Usage.Error(verb, $"--header '{CliOptions.Shown(header)}' has no '='; write NAME=VALUE");
            if (!headers.TryAdd(name, value))
                throw Usage.Error(verb, $"--header '{CliOptions.Shown(name)}' is given twice; give each name one value");
        }

        return headers.Count == 0 ? null : BodyJson.Sorted(NodeVerb.Validate(verb, () => MessagingFields.WithHeaders(headers)).Headers);
    }
}

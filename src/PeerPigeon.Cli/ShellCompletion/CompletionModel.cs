using System.CommandLine;
using System.CommandLine.Completions;

namespace PeerPigeon.Cli.ShellCompletion;

/// <summary>The kind of value that an option or argument takes, for completion.</summary>
internal enum WordKind
{
    /// <summary>No value: the option is a flag.</summary>
    None,

    /// <summary>Free text, which cannot be completed.</summary>
    Text,

    /// <summary>A path of a file.</summary>
    File,

    /// <summary>A path of a directory.</summary>
    Directory,

    /// <summary>The id of a neighbour of the peer at PIGEON_NODE.</summary>
    Peer,

    /// <summary>One of a few words.</summary>
    Words,
}

/// <summary>The completion data of an option, or of an argument, whose name is empty.</summary>
internal sealed record CompletableWord(string Name, string Description, WordKind Kind, IReadOnlyList<string> Words);

/// <summary>The completion data of a verb. A subcommand such as <c>dht put</c> has its own entry.</summary>
internal sealed record CompletableVerb(
    string Path, string Description, IReadOnlyList<string> Verbs, IReadOnlyList<CompletableWord> Options, CompletableWord? Argument)
{
    /// <summary>The quoted <c>'PARENT|NAME'</c> pattern with which a shell script recognizes this verb.</summary>
    public string Pattern => Path.LastIndexOf(' ') is var end and > 0 ? $"'{Path[..end]}|{Path[(end + 1)..]}'" : $"'|{Path}'";

    /// <summary>The words that may directly follow the verb: its subcommands, or the values of its argument.</summary>
    public IEnumerable<string> First => Verbs.Concat(Argument is { Kind: WordKind.Words } argument ? argument.Words : []);
}

/// <summary>The command tree in the form that the completion scripts need. It is built from the parser's commands, so it is always in sync.</summary>
internal sealed record CompletionModel(IReadOnlyList<CompletableVerb> Verbs)
{
    // Every verb accepts --help, but only the root command declares it.
    private static readonly CompletableWord[] Help = [new("--help", "Show help and usage information", WordKind.None, [])];

    public static CompletionModel Of(RootCommand root) => new([.. Walk(root, "")]);

    /// <summary>The description of a subcommand of <paramref name="verb"/>; empty if there is no such subcommand.</summary>
    public string DescriptionOf(CompletableVerb verb, string name) =>
        Verbs.FirstOrDefault(known => known.Path == $"{verb.Path} {name}".Trim())?.Description ?? "";

    /// <summary>The options that take a value, each with its verb.</summary>
    public IEnumerable<(CompletableVerb Verb, CompletableWord Option)> Values() =>
        Verbs.SelectMany(verb => verb.Options.Where(option => option.Kind != WordKind.None).Select(option => (verb, option)));

    private static IEnumerable<CompletableVerb> Walk(Command command, string path)
    {
        yield return new(
            path,
            FirstSentence(command.Description),
            [.. command.Subcommands.Where(verb => !verb.Hidden).Select(verb => verb.Name)],
            [.. command.Options.Where(option => !option.Hidden && option.Name.StartsWith("--", StringComparison.Ordinal)).Select(Of),
                .. path.Length == 0 ? [] : Help],
            command.Arguments.Count == 0 ? null : Of(command.Arguments[0]));
        foreach (Command verb in command.Subcommands.Where(verb => !verb.Hidden))
        {
            foreach (CompletableVerb inner in Walk(verb, path.Length == 0 ? verb.Name : $"{path} {verb.Name}"))
                yield return inner;
        }
    }

    private static CompletableWord Of(Option option)
    {
        string[] words = WordsOf(option.CompletionSources);
        WordKind kind = option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool) ? WordKind.None
            : words.Length > 0 ? WordKind.Words
            : KindOf(option.HelpName);
        return new(option.Name, FirstSentence(option.Description), kind, words);
    }

    private static CompletableWord Of(Argument argument)
    {
        string[] words = WordsOf(argument.CompletionSources);
        return new("", FirstSentence(argument.Description), words.Length > 0 ? WordKind.Words : KindOf(argument.Name), words);
    }

    private static WordKind KindOf(string? name) => name switch
    {
        "FILE" => WordKind.File,
        "DIR" => WordKind.Directory,
        "ID" => WordKind.Peer,
        _ => WordKind.Text,
    };

    private static string[] WordsOf(IEnumerable<Func<CompletionContext, IEnumerable<CompletionItem>>> sources) =>
        [.. sources.SelectMany(source => source(CompletionContext.Empty)).Select(item => item.Label).Where(word => word is not ("True" or "False"))];

    // A description must fit on one row and inside shell quotes.
    private static string FirstSentence(string? description)
    {
        string text = description ?? "";
        int end = text.IndexOfAny([';', ':', '[', '(']);
        return (end < 0 ? text : text[..end])
            .Replace("'", "", StringComparison.Ordinal)
            .Replace("`", "", StringComparison.Ordinal)
            .Replace("\"", "", StringComparison.Ordinal)
            .Trim()
            .TrimEnd('.', ',');
    }
}

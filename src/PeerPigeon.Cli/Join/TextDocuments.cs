using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Join;

/// <summary>Runs the interactive <c>/store</c> commands, which read and write documents.</summary>
internal sealed class TextDocuments(IMeshStorage storage, Action<string> show)
{
    // Longer lists do not fit on a terminal.
    private const int MaxListed = 100;

    private const string SpaceOption = "--space ";

    /// <summary>The syntax and description of each command.</summary>
    public static IReadOnlyList<(string Usage, string Meaning)> Usages { get; } =
    [
        ("/store put N V", "write a document, private by default; put --space shared before N to share it"),
        ("/store get N", "read a document"),
        ("/store list [P]", "list documents, optionally with the prefix P"),
        ("/store delete N", "delete a document"),
    ];

    /// <summary>Runs the text that follows <c>/store</c>.</summary>
    /// <returns>False if it matches none of <see cref="Usages"/>.</returns>
    public async Task<bool> TryRunAsync(string line, CancellationToken stop)
    {
        (string what, string rest) = TextCommands.Split(line);
        switch (what)
        {
            case "put":
                return await TryPutAsync(rest, stop);
            case "get" when rest.Length > 0:
                await GetAsync(rest, stop);
                return true;
            case "list":
                await ListAsync(rest, stop);
                return true;
            case "delete" when rest.Length > 0:
                bool deleted = await storage.DeleteAsync(rest, cancellationToken: stop);
                show(deleted ? $"{Printable.Of(rest)} deleted" : $"no document {Printable.Of(rest)}");
                return true;
            default:
                return false;
        }
    }

    private async Task<bool> TryPutAsync(string rest, CancellationToken stop)
    {
        JObject options = [];
        if (rest.StartsWith(SpaceOption, StringComparison.Ordinal))
            (options["space"], rest) = TextCommands.Split(rest[SpaceOption.Length..].TrimStart());
        (string name, string text) = TextCommands.Split(rest);
        if (text.Length == 0 || TypedValue.OptionWord().IsMatch(name))
            return false;
        StoreOptions given = DocumentFields.StoreOptions(CommandFields.Of(options));
        Document document = await storage.StoreAsync(name, TypedValue.ReadInteractive(text), given, stop);
        show($"{Printable.Of(document.Name)} written, {document.Space.ToString().ToLowerInvariant()}");
        return true;
    }

    private async Task GetAsync(string name, CancellationToken stop) => show(
        await storage.GetAsync(name, cancellationToken: stop) is { } document
            ? $"{Printable.Of(document.Name)} = {Printable.Of(JsonText.Of(document.Json.Raw))}  (by {document.Writer.ToShortString()})"
            : $"no document {Printable.Of(name)}");

    private async Task ListAsync(string prefix, CancellationToken stop)
    {
        DocumentPage page = await storage.ListAsync(new() { Prefix = prefix, Limit = MaxListed }, stop);
        if (page.Documents.IsEmpty)
            show("no documents");
        foreach (DocumentInfo document in page.Documents)
            show($"{document.Space.ToString().ToLowerInvariant(),-7}  {ProgressText.Bytes(document.Bytes),9}  {Printable.Of(document.Name)}");
        if (page.Next is not null)
            show($"showing the first {Counted.Of(page.Documents.Length, "document")}; use /store list PREFIX to narrow the list");
    }
}

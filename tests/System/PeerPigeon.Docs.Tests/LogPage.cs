using System.Globalization;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace PeerPigeon.Docs.Tests;

/// <summary>
/// Generates the log event reference from the source: a field or method with an event id and a log level defines an event. Its summary says when
/// it is logged, and its remarks say what to do.
/// </summary>
internal static class LogPage
{
    private static readonly string[] Markers = ["readonly LogLine ", "new EventId(", "[LoggerMessage("];

    public static GeneratedPage Write()
    {
        GeneratedPage page = new("Log event reference", "MeshLog, HubLog and the LoggerMessage methods, with their comments");
        page.Add("Ids and names are stable, but messages may change. The [guide](../operate/telemetry.md#logs) shows how to collect logs.");
        foreach (IGrouping<string, LogEvent> area in Read().GroupBy(AreaOf))
        {
            page.Add($"## {area.Key}");
            page.AddTable(["Id", "Name", "Level", "Cause and message", "What to do"], area.Select(entry => new[]
            {
                entry.Id.ToString(CultureInfo.InvariantCulture), entry.Name, entry.Level, $"{entry.Cause}<br>`` {entry.Template} ``", entry.Remedy,
            }));
        }

        return page;
    }

    public static LogEvent[] Read() => [.. Repository.SourcesOf("src").Select(File.ReadAllText)
        .Where(source => Markers.Any(marker => source.Contains(marker, StringComparison.Ordinal)))
        .SelectMany(source => CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes())
        .Select(node => node switch
        {
            FieldDeclarationSyntax field => EventOf(field, field.Declaration.Variables[0].Identifier.Text),
            MethodDeclarationSyntax method => EventOf(method, method.Identifier.Text),
            _ => null,
        })
        .OfType<LogEvent>()
        .OrderBy(entry => entry.Id)];

    private static string AreaOf(LogEvent entry) => entry.Id switch
    {
        < 2000 => "Peer",
        < 2100 => "Hub",
        < 2200 => "Hub cluster",
        < 2300 => "Outbox and inbox",
        < 2400 => "Dashboard",
        _ => "Web pages",
    };

    private static LogEvent? EventOf(SyntaxNode member, string name)
    {
        LiteralExpressionSyntax[] literals = [.. member.DescendantNodes().OfType<LiteralExpressionSyntax>()];
        string? level = member.DescendantNodes().OfType<MemberAccessExpressionSyntax>()
            .FirstOrDefault(access => $"{access.Expression}" == "LogLevel")?.Name.Identifier.Text;
        if (level is null || literals.Select(literal => literal.Token.Value).FirstOrDefault(value => value is >= 1000) is not int id)
            return null;

        // Each string argument, with its concatenated parts joined.
        (bool IsName, string Text)[] strings = [.. literals.Where(literal => literal.Token.Value is string)
            .GroupBy(literal => literal.Ancestors().First(parent => parent is not BinaryExpressionSyntax))
            .Select(parts => (
                parts.Key is AttributeArgumentSyntax { NameEquals.Name.Identifier.Text: "EventName" },
                string.Concat(parts.Select(part => part.Token.ValueText))))];
        XElement comment = XElement.Parse($"<doc>{member.GetLeadingTrivia().ToFullString().Replace("///", "", StringComparison.Ordinal)}</doc>");
        return new(
            id,
            strings.FirstOrDefault(text => text.IsName).Text ?? name,
            level == "InfoLevel" ? "Information" : level.Replace("Level", "", StringComparison.Ordinal),
            strings.First(text => !text.IsName).Text,
            Markdown(comment.Element("summary")),
            Markdown(comment.Element("remarks")));
    }

    private static string Markdown(XElement? comment)
    {
        string text = string.Concat((comment?.Nodes() ?? []).Select(node =>
            node is XElement code ? $"`{code.FirstAttribute?.Value ?? code.Value}`" : ((XText)node).Value));
        return GeneratedPage.Escape(string.Join(' ', text.ReplaceLineEndings(" ").Split(' ', StringSplitOptions.RemoveEmptyEntries)));
    }

    internal sealed record LogEvent(int Id, string Name, string Level, string Template, string Cause, string Remedy);
}

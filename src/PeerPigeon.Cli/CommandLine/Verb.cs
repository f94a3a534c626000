using System.CommandLine;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>A command with extra help sections.</summary>
internal sealed class Verb : Command
{
    public Verb(string name, string description) : base(name, description)
    {
    }

    /// <summary>Titles and lines, in order.</summary>
    public IReadOnlyList<(string Title, IReadOnlyList<string> Lines)> Sections { get; set; } = [];
}

using System.Collections.Immutable;

namespace PeerPigeon.Lab.Programs;

/// <summary>The <c>command</c> and <c>env</c> fields of a peer, or of a step that changes them. Placeholders are not expanded yet.</summary>
/// <param name="Command">A shell command; null if there is none.</param>
internal sealed record LabProgram(string? Command, ImmutableDictionary<string, string> Environment)
{
    /// <summary>Neither a command nor variables.</summary>
    public static LabProgram None { get; } = new(Command: null, ImmutableDictionary<string, string>.Empty);

    public static LabProgram Read(LabFileSection fields) => !fields.Has("command") && !fields.Has("env") ? None : new(
        fields.Has("command") ? fields.Command("command") : null,
        fields.Section("env")?.Variables().ToImmutableDictionary(StringComparer.Ordinal) ?? None.Environment);

    /// <summary>This program after a step has replaced its command, or some of its variables.</summary>
    public LabProgram With(LabProgram change) => new(change.Command ?? Command, Environment.SetItems(change.Environment));
}

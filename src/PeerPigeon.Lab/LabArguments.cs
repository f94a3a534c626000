namespace PeerPigeon.Lab;

/// <summary>The parsed arguments of <c>pigeon lab</c>.</summary>
/// <param name="Report">The directory for reports and process output; null for no report.</param>
/// <param name="Json">Whether to write JSON Lines.</param>
/// <param name="Seed">Replaces the seed of every <c>faults</c> step; null to use those in the file.</param>
internal sealed record LabArguments(FileInfo File, string? Report, bool Json, int? Seed);

namespace PeerPigeon.Protocol;

/// <summary>Something that is wrong, and its remedy. The two stay apart until they are shown, because a detail may quote any text.</summary>
/// <param name="Detail">What is wrong.</param>
/// <param name="Remedy">What to do about it; null if only general advice applies.</param>
internal sealed record Diagnosis(string Detail, string? Remedy = null)
{
    /// <summary>Whether a store is short of memory, and not of disk space.</summary>
    public bool IsAboutMemory { get; init; }

    public Diagnosis WithPrefix(string prefix) => this with { Detail = prefix + Detail };

    public override string ToString() => Remedy is null ? Detail : $"{Detail}; {Remedy}";
}

namespace PeerPigeon.Bench.Processes;

/// <summary>A directory for what processes of a benchmark read or write; it is gone afterwards.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("pigeon-bench-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}

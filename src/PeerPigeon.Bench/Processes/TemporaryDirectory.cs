namespace PeerPigeon.Bench.Processes;

/// <summary>A temporary directory for the files of child processes. Disposing it deletes the directory.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("pigeon-bench-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}

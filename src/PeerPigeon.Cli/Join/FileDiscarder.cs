using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Join;

/// <summary>Reads incoming files for <c>--json</c>, whose script receives only their size and checksum, in the <c>stream</c> event.</summary>
internal sealed class FileDiscarder : IDisposable
{
    private readonly IPeerPigeonMesh _mesh;

    public FileDiscarder(IPeerPigeonMesh mesh)
    {
        _mesh = mesh;
        mesh.StreamReceived += OnStream;
    }

    public void Dispose() => _mesh.StreamReceived -= OnStream;

    private static void OnStream(object? sender, MeshStream stream) => _ = ReadAsync(stream);

    // MeshEventLines reports a failure.
    private static async Task ReadAsync(MeshStream stream) =>
        await stream.CopyToAsync(Stream.Null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}

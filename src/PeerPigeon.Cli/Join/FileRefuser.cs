using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Join;

/// <summary>Refuses incoming files when <c>--save</c> is not given, and notifies both the sender and the local user.</summary>
internal sealed class FileRefuser : IDisposable
{
    /// <summary>The abort reason that the sender receives. Older senders match this text, so it must not change.</summary>
    public const string Reason = "it saves no files; pigeon join --save DIR does";

    private readonly IPeerPigeonMesh _mesh;
    private readonly Action<string> _show;

    public FileRefuser(IPeerPigeonMesh mesh, Action<string> show)
    {
        _mesh = mesh;
        _show = show;
        mesh.StreamReceived += OnStream;
    }

    public void Dispose() => _mesh.StreamReceived -= OnStream;

    private void OnStream(object? sender, MeshStream stream)
    {
        stream.Abort(Reason);
        _show($"! {FileReceiver.SafeName(stream.FileName, stream.Id)} from {stream.From.ToShortString()} was refused: start with --save DIR to accept files");
    }
}

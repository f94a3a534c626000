using System.Buffers;
using System.Text.Json;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>Tells <c>pigeon lab</c> the network and the links of one mesh, through a file in the directory that the lab names.</summary>
/// <remarks>
/// The file has only ids and names. Labs of other versions read it, so fields may be added but not changed. It is replaced atomically, at each change
/// and at least every two seconds, so that the lab can recognize the file of a suspended process by its age. A lock on a second file ends with the
/// process, which tells the lab of a kill at once.
/// </remarks>
internal sealed class LabStatusFile : IDisposable
{
    /// <summary>The environment variable that names the directory. Without it, nothing is reported.</summary>
    public const string Variable = "PEERPIGEON_LAB_STATUS";

    private const int TicksPerHeartbeat = 10;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);
    private static int _files;

    private readonly Lock _gate = new();
    private readonly MeshView _view;
    private readonly string _path;
    private readonly ITimer _timer;
    private FileStream? _heldLock;
    private byte[] _written = [];
    private int _ticksSinceWrite;
    private bool _isDisposed;

    /// <summary>Starts to report. The directory is not created.</summary>
    public LabStatusFile(string directory, MeshView view, TimeProvider timers)
    {
        _view = view;
        _path = Path.Combine(directory, FormattableString.Invariant($"{Environment.ProcessId}-{Interlocked.Increment(ref _files)}.json"));
        _timer = timers.CreateTimer(_ => OnTick(), state: null, TimeSpan.Zero, Tick);
    }

    /// <summary>Stops reporting, and removes the file.</summary>
    public void Dispose()
    {
        _timer.Dispose();
        lock (_gate)
        {
            _isDisposed = true;
            IgnoreFileErrors(() => File.Delete(_path));
            _heldLock?.Dispose();
        }
    }

    // The program under test must not fail because of its report. The lab notices a file that is missing or old.
    private static void IgnoreFileErrors(Action access)
    {
        try
        {
            access();
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // A write is repeated at the next tick.
        }
    }

    private void OnTick()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            byte[] status = Serialize();
            _ticksSinceWrite++;
            bool isDue = _ticksSinceWrite >= TicksPerHeartbeat || !status.AsSpan().SequenceEqual(_written);
            if (isDue)
                IgnoreFileErrors(() => Write(status));
        }
    }

    private void Write(byte[] status)
    {
        _heldLock ??= new($"{_path}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);
        string temporary = $"{_path}.tmp";
        File.WriteAllBytes(temporary, status);
        File.Move(temporary, _path, overwrite: true);
        _written = status;
        _ticksSinceWrite = 0;
    }

    private byte[] Serialize()
    {
        MeshStatus status = _view.Status;
        ArrayBufferWriter<byte> buffer = new();
        using Utf8JsonWriter json = new(buffer);
        json.WriteStartObject();
        json.WriteString("peerId", status.PeerId.ToString());
        json.WriteString("room", _view.Room);
        json.WriteString("networkName", status.NetworkName.Value);
        json.WriteString("originalNetworkName", status.OriginalNetworkName.Value);
        json.WriteStartArray("links");
        foreach (MeshPeer link in _view.Peers.Concat(_view.OnDemandLinks))
        {
            json.WriteStartObject();
            json.WriteString("peerId", link.PeerId.ToString());
            json.WriteString("networkName", link.NetworkName.Value);
            json.WriteString("path", link.Path);
            json.WriteBoolean("onDemand", link.IsOnDemand);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}

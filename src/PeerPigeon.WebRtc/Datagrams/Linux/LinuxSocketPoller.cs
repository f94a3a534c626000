using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Waits with ppoll, whose timeout is precise enough for pacing.</summary>
internal sealed unsafe class LinuxSocketPoller : ISocketPoller
{
    private readonly EventFd _wakeEvent = new();
    private LibC.PollEntry[] _entries = [];      // the last one is the wake-up event

    public LinuxSocketPoller() => Watch([]);

    public void Watch(Socket[] sockets)
    {
        IEnumerable<int> files = sockets.Select(socket => (int)socket.SafeHandle.DangerousGetHandle()).Append(_wakeEvent.File);
        _entries = [.. files.Select(file => new LibC.PollEntry { File = file, Wanted = LibC.PollIn })];
    }

    public void Wait(long timeoutMicros)
    {
        var time = new LibC.TimeSpec { Seconds = (nint)(timeoutMicros / 1_000_000), Nanos = (nint)(timeoutMicros % 1_000_000 * 1_000) };
        fixed (LibC.PollEntry* entries = _entries)
            _ = LibC.ppoll(entries, (nuint)_entries.Length, timeoutMicros < 0 ? null : &time, null);   // an interrupted poll counts as a wake-up

        if (_entries[^1].Happened != 0)
            _wakeEvent.Reset();
    }

    public bool IsReadable(int index) => _entries[index].Happened != 0;

    public void Wake() => _wakeEvent.Signal();

    public void Dispose() => _wakeEvent.Dispose();
}

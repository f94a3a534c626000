using System.ComponentModel;
using System.Runtime.InteropServices;

namespace PeerPigeon.WebRtc;

/// <summary>A Linux eventfd with which any thread can wake the thread that polls it.</summary>
internal sealed unsafe class EventFd : SafeHandle
{
    private int _signaled;

    public EventFd()
        : base(-1, ownsHandle: true)
    {
        int file = LibC.eventfd(0, LibC.EventNonBlocking | LibC.EventCloseOnExec);
        if (file < 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError(), "Cannot create an eventfd.");
        SetHandle(file);
    }

    public override bool IsInvalid => handle == -1;

    public int File => (int)handle;

    /// <summary>Signals the event. Thread-safe; only the first call after <see cref="Reset"/> makes a system call.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _signaled, 1) != 0)
            return;
        bool held = false;
        try
        {
            DangerousAddRef(ref held);
            ulong one = 1;
            _ = LibC.write(File, &one, sizeof(ulong));   // can only fail if it is already signaled
        }
        catch (ObjectDisposedException)
        {
            // Disposed, so no thread is waiting.
        }
        finally
        {
            if (held)
                DangerousRelease();
        }
    }

    /// <summary>
    /// Resets the event after a poll has reported it. Writes made before <see cref="Signal"/> are visible afterwards.
    /// </summary>
    public void Reset()
    {
        ulong count;
        _ = LibC.read(File, &count, sizeof(ulong));
        Interlocked.Exchange(ref _signaled, 0);
    }

    protected override bool ReleaseHandle() => LibC.close((int)handle) == 0;
}

using System.Runtime.InteropServices;

namespace PeerPigeon.Cli.Shell;

/// <summary>Writes to a Windows handle, and reports a pipe without a reader as Unix does. The console stream of .NET ignores that error.</summary>
internal sealed class WindowsOutputStream(WindowsOutputStream.Writer write) : Stream
{
    // ERROR_BROKEN_PIPE, ERROR_NO_DATA, ERROR_PIPE_NOT_CONNECTED
    private const int PipeEnded = 109, PipeClosing = 232, PipeNotConnected = 233;

    /// <summary>One call of <c>WriteFile</c>, with at least one byte.</summary>
    /// <returns>The Win32 error code; 0 for success.</returns>
    public delegate int Writer(ReadOnlySpan<byte> bytes, out int written);

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            int error = write(buffer, out int written);
            if (error is PipeEnded or PipeClosing or PipeNotConnected)
                throw new IOException("Broken pipe", StandardStreams.BrokenPipe);
            if (error != 0)
                throw new IOException(Marshal.GetPInvokeErrorMessage(error));
            buffer = buffer[written..];
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
        // Nothing is buffered.
    }
}
